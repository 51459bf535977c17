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

#include "base/bytes.h"
#include "base/result.h"
#include "bench/cluster/journal_chores.h"
#include "bench/cluster/local_cluster.h"
#include "bench/cluster/pair_chores.h"
#include "bench/cluster/replica_child.h"
#include "bench/cluster/shared_memory.h"
#include "bench/cluster/wait_until.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/failover_life.h"
#include "bench/load/load.h"
#include "bench/load/node_level.h"
#include "bench/load/writer_watch.h"
#include "journal/journal_url.h"
#include "store/store_address.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

constexpr std::chrono::seconds kPatience{120};
constexpr std::uint64_t kApplicationsPerSecond = 1000;  // at least, while the state is filled
// A process that is back hears of the others within a second.
constexpr double kQuietSeconds = 1.5;
constexpr double kUntilStoppedSeconds = 0.1;
constexpr int kBareArbiterWrites = 21;
constexpr double kBetweenBareWritesSeconds = 0.05;

// What happens after a kill, in this order. Each step is named by its end.
constexpr std::array kSteps = {"process_ended", "writer_missed", "epoch_promised", "active",
                               "first_commit"};

nanoseconds now() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

class FailoverRun {
 public:
  // The board outlives it. `directory`: an absolute path.
  FailoverRun(const FailoverBench& bench, std::string directory, FailoverBoard& board,
              const std::string& arbiter);

  Result<void> carry_out();

 private:
  Result<void> wait(const std::string& what, const std::function<bool()>& condition) const;
  Result<void> start(std::size_t replica);
  Result<void> follow(std::size_t replica);
  Result<void> start_all();
  Result<void> catch_up();
  Result<void> calm_down();
  Result<void> measure_one();
  Result<void> measure_loss_of_standby();
  Result<void> measure_arbiter();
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
  LatencyHistogram without_standby_;  // of a pair, as the next one
  LatencyHistogram arbiter_writes_;
  std::array<LatencyHistogram, kSteps.size()> steps_;
};

FailoverRun::FailoverRun(const FailoverBench& bench, std::string directory, FailoverBoard& board,
                         const std::string& arbiter)
    : bench_(bench), directory_(std::move(directory)), board_(board) {
  if (!arbiter.empty()) board.replicas.replicas_unused = ReplicaBoard::kReplicas - 2;
  for (std::uint64_t number = 0; number < board.replicas.replicas_used(); ++number) {
    FailoverLifeOptions life = life_below(directory_, number);
    if (bench.nodes == "embedded") life.listen = "127.0.0.1:0";
    life.applications = bench.applications;
    life.rate = bench.rate;
    life.arbiter = arbiter;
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
    std::vector<std::string> nodes;
    for (const FailoverLifeOptions& life : lives_) nodes.push_back(life.listen);
    journal_ = address_of(LocalCluster::kJournal, nodes);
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

Result<void> FailoverRun::calm_down() {
  TRY(catch_up());
  sleep_for(kQuietSeconds);
  if (!bench_.arbiter.empty()) TRY(wait_for_two_copies(journal_, kPatience));
  return catch_up();  // with what came while the first one took long
}

// Until a transaction is acknowledged that was submitted after the standby's end.
Result<void> FailoverRun::measure_loss_of_standby() {
  TRY(calm_down());
  const std::uint64_t standby = 1 - board_.replicas.newest_reign()->replica;
  const nanoseconds killed = now();
  if (bench_.by == "stop") {
    processes_[standby].pause();
    sleep_for(kUntilStoppedSeconds);
  } else {
    processes_[standby].kill();
  }
  const WorkMark mark = board_.replicas.mark();
  TRY(wait("the active replica continued alone",
           [&] { return board_.replicas.has_gone_on_since(mark); }));
  without_standby_.add(now() - killed);
  if (bench_.by == "stop") processes_[standby].kill();
  TRY(start(standby));
  return follow(standby);
}

// One write after a quiet time, as a verdict is.
Result<void> FailoverRun::measure_arbiter() {
  ASSIGN_OR_RETURN(const StoreAddress place, parse_store_address(lives_.front().arbiter + "-bare"));
  ASSIGN_OR_RETURN(const std::shared_ptr<Store> store, open_builtin_store(place));
  TRY(store->create("connected", as_bytes("yes")));
  for (int number = 0; number < kBareArbiterWrites; ++number) {
    sleep_for(kBetweenBareWritesSeconds);
    const nanoseconds began = now();
    TRY(store->create(std::to_string(number), as_bytes("a decision of the arbiter")));
    arbiter_writes_.add(now() - began);
  }
  return ok();
}

Result<void> FailoverRun::measure_one() {
  TRY(calm_down());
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
  fmt::print(stderr, "varve bench: kill {} of {}: {} continues after {:.0f} ms\n", totals_.count(),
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
  if (without_standby_.count() > 0) {
    add("standby_median_ms", without_standby_, 0.5);
    add("standby_p99_ms", without_standby_, 0.99);
  }
  if (arbiter_writes_.count() > 0) add("arbiter_write_ms", arbiter_writes_, 0.5);
  report.print(bench_.json);
}

Result<void> FailoverRun::carry_out() {
  TRY(start_all());
  for (std::uint64_t kill = 0; kill < bench_.kills; ++kill) {
    TRY(measure_one());
    if (!bench_.arbiter.empty()) TRY(measure_loss_of_standby());
  }
  if (bench_.arbiter == "zk") TRY(measure_arbiter());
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
  LocalArbiter arbiter;
  if (!bench.arbiter.empty()) {
    ASSIGN_OR_RETURN(arbiter, LocalArbiter::start(bench.arbiter, directory + "/arbiter"));
  }
  const auto run = std::make_unique<FailoverRun>(bench, directory, *board, arbiter.address);
  return run->carry_out();
}

}  // namespace varve
