#include "bench/load/failover_bench.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/filesystem.hpp>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/failover_life.h"
#include "bench/load/load.h"
#include "bench/load/node_level.h"
#include "bench/load/writer_watch.h"
#include "journal/journal_url.h"
#include "tools/cluster/journal_chores.h"
#include "tools/cluster/local_cluster.h"
#include "tools/cluster/replica_child.h"
#include "tools/cluster/shared_memory.h"
#include "tools/cluster/wait_until.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

constexpr std::chrono::seconds kPatience{120};
constexpr std::uint64_t kApplicationsPerSecond = 1000;  // at least, while the state is filled
// A process that is back hears of the others within a second.
constexpr double kQuietSeconds = 1.5;

// What happens after a kill, in this order. Each step is named by its end.
constexpr std::array kSteps = {"process_ended", "writer_missed", "epoch_promised", "active",
                               "first_commit"};

nanoseconds now() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

class FailoverRun {
 public:
  // The board outlives it. `directory`: an absolute path.
  FailoverRun(const FailoverBench& bench, std::string directory, FailoverBoard& board);

  Result<void> carry_out();

 private:
  Result<void> wait(const std::string& what, const std::function<bool()>& condition) const;
  Result<void> start(std::size_t replica);
  Result<void> follow(std::size_t replica);
  Result<void> start_all();
  Result<void> catch_up();
  Result<void> measure_one();
  void note_steps(nanoseconds killed, nanoseconds ended);
  void report() const;

  const FailoverBench bench_;
  const std::string directory_;
  FailoverBoard& board_;
  std::optional<LocalCluster> apart_;
  std::vector<FailoverLifeOptions> lives_;
  std::vector<ReplicaChild> processes_;
  std::string journal_;
  std::unique_ptr<WriterWatch> watch_;
  LatencyHistogram totals_;
  LatencyHistogram commits_;
  std::array<LatencyHistogram, kSteps.size()> steps_;
};

FailoverRun::FailoverRun(const FailoverBench& bench, std::string directory, FailoverBoard& board)
    : bench_(bench), directory_(std::move(directory)), board_(board) {
  for (std::uint64_t number = 0; number < ReplicaBoard::kReplicas; ++number) {
    FailoverLifeOptions life = life_below(directory_, number);
    if (bench.nodes == "embedded") life.listen = "127.0.0.1:0";
    life.applications = bench.applications;
    life.rate = bench.rate;
    processes_.emplace_back(life.name, life.directory + ".log");
    lives_.push_back(std::move(life));
  }
}

Result<void> FailoverRun::wait(const std::string& what,
                               const std::function<bool()>& condition) const {
  const std::chrono::seconds filling(bench_.applications / kApplicationsPerSecond);
  return wait_until(what, condition, kPatience + filling, directory_ + "/rm*.log");
}

Result<void> FailoverRun::start(std::size_t replica) {
  FailoverLifeOptions& life = lives_[replica];
  ASSIGN_OR_RETURN(const unsigned port, processes_[replica].start(words_of(life)));
  if (port != 0) life.listen = fmt::format("127.0.0.1:{}", port);  // also in later lives
  return ok();
}

Result<void> FailoverRun::follow(std::size_t replica) {
  return processes_[replica].order("follow " + journal_);
}

Result<void> FailoverRun::start_all() {
  for (const FailoverLifeOptions& life : lives_) {
    boost::system::error_code ignored;  // the process reports it
    boost::filesystem::create_directory(life.directory, ignored);
    TRY(start(life.number));
  }
  if (bench_.nodes == "embedded") {
    journal_ =
        address_of(LocalCluster::kJournal, {lives_[0].listen, lives_[1].listen, lives_[2].listen});
    TRY(format_journal(journal_));
  } else {
    ASSIGN_OR_RETURN(LocalCluster cluster, LocalCluster::start(directory_, ReplicaBoard::kReplicas,
                                                               NodeProcessOptions().segment_bytes));
    apart_.emplace(std::move(cluster));
    journal_ = apart_->url();
  }
  ASSIGN_OR_RETURN(watch_, WriterWatch::start(journal_));
  for (const FailoverLifeOptions& life : lives_) TRY(follow(life.number));
  return wait("a replica had filled the state",
              [this] { return board_.replicas.newest_reign() != nullptr; });
}

// Returns when all replicas and all journal nodes have the transactions that there are now: also
// those that were away, or slower than the others.
Result<void> FailoverRun::catch_up() {
  const TxId end{board_.replicas.furthest()};
  for (const FailoverLifeOptions& life : lives_) {
    const ReplicaRecord& replica = board_.replicas.replicas[life.number];
    TRY(wait(life.name + " followed", [&] { return replica.applied >= end.value; }));
  }
  ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(journal_));
  for (const std::string& address : url.hosts) {
    NodeLevel node(address, url.name);
    TRY(wait(fmt::format("the journal node {} had the whole log", address), [&] {
      const Result<TxId> stored = node.ask();
      return stored && *stored >= end;
    }));
  }
  return ok();
}

Result<void> FailoverRun::measure_one() {
  TRY(catch_up());
  sleep_for(kQuietSeconds);
  TRY(catch_up());  // with what came while the first one took long
  commits_.add(nanoseconds(board_.commit_ns));
  const ReignRecord* const before = board_.replicas.newest_reign();
  const std::uint64_t active = before->replica;
  const nanoseconds killed = now();
  if (bench_.by == "stop")
    processes_[active].pause();
  else
    processes_[active].kill();
  const nanoseconds ended = now();
  TRY(wait("another replica acknowledged a transaction",
           [&] { return board_.replicas.newest_reign() != before; }));
  note_steps(killed, ended);
  if (bench_.by == "stop") processes_[active].kill();
  TRY(start(active));
  return follow(active);
}

// A step that was not seen in time counts as a part of the next one.
void FailoverRun::note_steps(nanoseconds killed, nanoseconds ended) {
  const ReignRecord& next = *board_.replicas.newest_reign();
  const nanoseconds first(next.first_ns);
  totals_.add(first - killed);
  fmt::print(stderr, "varve bench: kill {} of {}: {} goes on after {:.0f} ms\n", totals_.count(),
             bench_.kills, lives_[next.replica].name,
             std::chrono::duration<double, std::milli>(first - killed).count());
  const std::array<nanoseconds, kSteps.size()> ends = {ended, watch_->missed(), watch_->promised(),
                                                       nanoseconds(board_.active_ns), first};
  nanoseconds from = killed;
  for (std::size_t step = 0; step < kSteps.size(); ++step) {
    const nanoseconds to = std::clamp(ends[step], from, std::max(from, first));
    steps_[step].add(to - from);
    from = to;
  }
}

void FailoverRun::report() const {
  BenchReport report;
  const auto add = [&report](const std::string& name, const LatencyHistogram& times,
                             double quantile) {
    report.add(name, times.quantile_us(quantile) / 1e3);
  };
  add("median_ms", totals_, 0.5);
  add("p99_ms", totals_, 0.99);
  report.add("lost", static_cast<double>(board_.replicas.lost()));
  add("commit_ms", commits_, 0.5);
  for (std::size_t step = 0; step < kSteps.size(); ++step)
    add(fmt::format("to_{}_ms", kSteps[step]), steps_[step], 0.5);
  report.print(bench_.json);
}

Result<void> FailoverRun::carry_out() {
  TRY(start_all());
  for (std::uint64_t kill = 0; kill < bench_.kills; ++kill) TRY(measure_one());
  report();
  if (const std::uint64_t lost = board_.replicas.lost(); lost > 0)
    return fail(ErrorCode::kDamaged,
                fmt::format("{} acknowledged transactions were lost; the files are in {}", lost,
                            directory_));
  return ok();
}

}  // namespace

Result<void> run_failover_bench(const FailoverBench& bench) {
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  ASSIGN_OR_RETURN(SharedMemory<FailoverBoard> board,
                   SharedMemory<FailoverBoard>::create(directory + "/board"));
  const auto run = std::make_unique<FailoverRun>(bench, directory, *board);
  return run->carry_out();
}

}  // namespace varve
