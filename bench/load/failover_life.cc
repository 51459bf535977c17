#include "bench/load/failover_life.h"

#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <optional>

#include "base/result.h"
#include "bench/cluster/replica_reporter.h"
#include "bench/cluster/replica_service.h"
#include "bench/cluster/shared_memory.h"
#include "bench/load/filling.h"
#include "bench/load/open_loop.h"
#include "bench/load/rm_workload.h"
#include "library/rm/rm_state.h"
#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace varve {
namespace {

using std::chrono::steady_clock;

// The median is computed anew after so many transactions.
constexpr std::uint64_t kBetweenMedians = 1000;

class FailoverLife {
 public:
  FailoverLife(const FailoverLifeOptions& options, FailoverBoard& board)
      : options_(options),
        board_(board),
        log_(log_to(options.directory + ".log")),
        workload_(options.applications) {}

  // Returns its port; 0: this life has no node.
  Result<unsigned> start_node();
  Result<void> obey(const std::string& command);

 private:
  void begin_work(Replica& replica);
  void end_work();

  const FailoverLifeOptions options_;
  FailoverBoard& board_;
  const LogSink log_;
  RmState state_;
  RmWorkload workload_;
  std::unique_ptr<OpenLoop> load_;  // null: this replica does not lead
  std::promise<Replica*> started_;
  std::unique_ptr<EmbeddedNode> node_;
  std::unique_ptr<Replica> replica_;
  std::optional<ReplicaReporter> reporter_;  // destroyed first
};

Result<unsigned> FailoverLife::start_node() {
  if (options_.listen.empty()) return 0;
  EmbeddedNodeOptions node;
  node.name = options_.name;
  node.directory = options_.directory + "/node";
  node.listen = options_.listen;
  node.log = log_;
  ASSIGN_OR_RETURN(node_, EmbeddedNode::start(std::move(node)));
  return node_->port();
}

Result<void> FailoverLife::obey(const std::string& command) {
  constexpr std::string_view kFollow = "follow ";
  if (!command.starts_with(kFollow))
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command", command));
  Options engine;
  engine.journal = command.substr(kFollow.size());
  engine.image_directory = options_.directory + "/images";
  engine.writer_name = options_.name;
  engine.arbiter = options_.arbiter;
  engine.log = log_;
  ReplicaOptions roles;
  roles.name = options_.name;
  roles.active = [this, replica = started_.get_future().share()](Reign) {
    board_.active_ns = steady_clock::now().time_since_epoch().count();
    begin_work(*replica.get());
  };
  roles.standby = [this](const Error&) { end_work(); };
  ASSIGN_OR_RETURN(replica_, Replica::start(std::move(engine), std::move(roles), state_));
  started_.set_value(replica_.get());
  reporter_.emplace(*replica_, board_.replicas.replicas[options_.number]);
  return ok();
}

void FailoverLife::begin_work(Replica& replica) {
  std::uint64_t position = 0;
  replica.inspect([&] { position = state_.meta().epoch.value_or(0); });
  workload_.skip_to(position);
  const TransactionSource source = [this](std::uint64_t) { return workload_.next_counted(); };
  const std::uint64_t full = workload_.transactions_for(options_.applications);
  if (position < full) {
    const Result<void> filled = fill(replica, full - position, source);
    if (!filled) return log_(LogLevel::kWarning, filled.error().within("filling").text());
    position = full;
  }
  ReignRecord& reign = board_.replicas.begin_reign(options_.number, position);
  const auto note = [this, &reign](const Committed& done, steady_clock::time_point) {
    reign.acknowledge(done.reply.code + 1);
    if (done.reply.code % kBetweenMedians == 0)
      board_.commit_ns = static_cast<std::int64_t>(load_->latencies().quantile_us(0.5) * 1e3);
  };
  const TransactionSource counted = [source, &reign](std::uint64_t number) {
    ++reign.counters.submitted;
    return source(number);
  };
  load_ = std::make_unique<OpenLoop>(replica, options_.rate, counted, note);
  load_->start();
}

void FailoverLife::end_work() {
  if (!load_) return;
  const Result<void> ended = load_->finish();
  if (!ended) log_(LogLevel::kInfo, "the work ends: " + ended.error().text());
  load_.reset();
}

}  // namespace

FailoverLifeOptions life_below(const std::string& directory, std::uint64_t number) {
  FailoverLifeOptions life;
  life.name = fmt::format("rm{}", number + 1);
  life.number = number;
  life.directory = directory + "/" + life.name;
  life.board = directory + "/board";
  return life;
}

std::vector<std::string> words_of(const FailoverLifeOptions& options) {
  std::vector<std::string> words = {"bench-replica",
                                    "--name",
                                    options.name,
                                    "--number",
                                    std::to_string(options.number),
                                    "--directory",
                                    options.directory,
                                    "--board",
                                    options.board,
                                    "--applications",
                                    std::to_string(options.applications),
                                    "--rate",
                                    fmt::format("{}", options.rate)};
  if (!options.listen.empty()) words.insert(words.end(), {"--listen", options.listen});
  if (!options.arbiter.empty()) words.insert(words.end(), {"--arbiter", options.arbiter});
  return words;
}

Result<void> run_failover_life(const FailoverLifeOptions& options) {
  ASSIGN_OR_RETURN(SharedMemory<FailoverBoard> board,
                   SharedMemory<FailoverBoard>::open(options.board));
  FailoverLife life(options, *board);
  ASSIGN_OR_RETURN(const unsigned port, life.start_node());
  serve_commands(port, [&life](const std::string& command) { return life.obey(command); });
  return ok();
}

}  // namespace varve
