#include "bench/demo/demo.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "bench/cluster/local_cluster.h"
#include "bench/cluster/shared_counters.h"
#include "bench/demo/demo_directory.h"
#include "bench/demo/demo_options.h"
#include "bench/demo/judge.h"
#include "bench/demo/life.h"
#include "tools/console/subprocess.h"
#include "varve/error.h"

namespace varve {
namespace {

// The journal nodes of a demo on a quorum. In each life of the resource manager one node is
// killed, and started again later.
//
// Invariant: at most one node is down.
class DyingNodes {
 public:
  // Starts three nodes with directories below `directory`.
  static Result<DyingNodes> start(const std::string& directory, const DemoOptions& options);

  std::string url() const { return cluster_.url(); }
  std::uint64_t kills() const { return kills_; }

  // Plans to kill one node when between `from` and `upto` transactions are acknowledged, and to
  // start it again at most `stretch` transactions later. By then the resource manager may have
  // been killed, and have recovered without the node.
  Result<void> plan(std::uint64_t from, std::uint64_t upto, std::uint64_t stretch);
  // Kills or starts a node when the plan says so.
  Result<void> step(std::uint64_t acknowledged);
  // Starts the node that is down.
  Result<void> revive();
  Result<void> stop() { return cluster_.stop(); }

 private:
  DyingNodes(LocalCluster cluster, std::uint64_t seed)
      : cluster_(std::move(cluster)), random_(seed) {}

  LocalCluster cluster_;
  std::mt19937_64 random_;
  unsigned down_ = 0;  // number of the node; 0: none
  bool planned_ = false;
  std::uint64_t dies_at_ = 0;
  std::uint64_t back_at_ = 0;
  std::uint64_t kills_ = 0;
};

constexpr unsigned kNodes = 3;

Result<DyingNodes> DyingNodes::start(const std::string& directory, const DemoOptions& options) {
  ASSIGN_OR_RETURN(
      LocalCluster cluster,
      LocalCluster::start(directory, kNodes, DemoDisk(options.transactions).segment_bytes,
                          DemoDisk::kPreparedSegments, {}, DemoDisk::kReserveBytes));
  return DyingNodes(std::move(cluster), options.seed);
}

Result<void> DyingNodes::plan(std::uint64_t from, std::uint64_t upto, std::uint64_t stretch) {
  TRY(revive());
  dies_at_ = from + random_() % std::max<std::uint64_t>(upto - from, 1);
  back_at_ = dies_at_ + 1 + random_() % std::max<std::uint64_t>(stretch, 1);
  planned_ = true;
  return ok();
}

Result<void> DyingNodes::step(std::uint64_t acknowledged) {
  if (planned_ && down_ == 0 && acknowledged >= dies_at_) {
    planned_ = false;
    down_ = 1 + static_cast<unsigned>(random_() % kNodes);
    cluster_.node(down_).kill();
    ++kills_;
    fmt::print(
        "kill -9 of journal node {} (number {:2}): {:9} transactions acknowledged; the other two "
        "continue\n",
        down_, kills_, acknowledged);
    std::fflush(stdout);
  }
  if (down_ != 0 && acknowledged >= back_at_) TRY(revive());
  return ok();
}

Result<void> DyingNodes::revive() {
  if (down_ == 0) return ok();
  TRY(cluster_.node(down_).start_again());
  fmt::print("journal node {} is started again, and fetches what it missed\n", down_);
  std::fflush(stdout);
  down_ = 0;
  return ok();
}

using Steady = std::chrono::steady_clock;

double seconds_since(Steady::time_point began) {
  return std::chrono::duration<double>(Steady::now() - began).count();
}

class Demo {
 public:
  // `nodes`: the nodes of a quorum; nullopt: the journal is embedded.
  Demo(const DemoOptions& options, std::string directory, SharedCounters counters, Judge judge,
       std::optional<DyingNodes> nodes)
      : options_(options),
        directory_(std::move(directory)),
        counters_(std::move(counters)),
        judge_(std::move(judge)),
        nodes_(std::move(nodes)),
        random_(options.seed) {}

  Result<bool> run();

 private:
  DemoLifeOptions life_options() const {
    const std::string journal = nodes_ ? nodes_->url() : "file://" + directory_ + "/journal";
    return {directory_,     directory_ + "/counters", journal,
            options_.trace, options_.transactions,    options_.window,
            options_.seed};
  }
  std::uint64_t stretch() const { return options_.transactions / (options_.kills + 1); }
  std::uint64_t kill_point(std::uint64_t kill);
  Result<LifeReport> begin_life(Subprocess& process);
  bool judge(const LifeReport& report);
  Result<void> live_and_die(Subprocess& process, std::uint64_t kill);
  Result<void> live_to_the_end(Subprocess& process);
  void print_summary() const;

  const DemoOptions options_;
  const std::string directory_;
  SharedCounters counters_;
  Judge judge_;
  std::optional<DyingNodes> nodes_;
  std::mt19937_64 random_;
  std::uint64_t lost_ = 0;
  std::uint64_t wrong_ = 0;
  std::uint64_t kills_ = 0;
  double working_seconds_ = 0;  // time from each "go" to the kill or the end
  std::vector<double> recoveries_ms_;
};

// Each kill has its own part of the sequence. The kill happens at a random point in the
// middle of it.
std::uint64_t Demo::kill_point(std::uint64_t kill) {
  return kill * stretch() + stretch() / 4 + random_() % std::max<std::uint64_t>(stretch() / 2, 1);
}

Result<LifeReport> Demo::begin_life(Subprocess& process) {
  const auto line = process.read_line();
  const auto report = line ? parse_life_report(*line) : std::nullopt;
  if (!report)
    return fail(ErrorCode::kRefused,
                fmt::format("the resource manager did not start (exit status {})", process.wait()));
  return *report;
}

bool Demo::judge(const LifeReport& report) {
  const std::uint64_t acknowledged = counters_->acknowledged;
  const std::uint64_t submitted = counters_->submitted;
  const Verdict verdict = judge_.judge(report.hash, acknowledged, submitted);
  lost_ += verdict.lost;
  wrong_ += verdict.wrong;
  if (submitted != 0)
    fmt::print(
        "  recovered in {:.0f} ms: {} applications, {} attempts (image of txid {} + {} "
        "transactions of log): {}\n",
        static_cast<double>(report.recovery_us) / 1e3, report.applications, report.attempts,
        report.image_txid, report.replayed,
        verdict.wrong ? "WRONG STATE"
        : verdict.lost != 0
            ? fmt::format("LOST {} ACKNOWLEDGED TRANSACTIONS", verdict.lost)
            : fmt::format("state is right, {} of {} in flight had become durable",
                          verdict.position - acknowledged, submitted - acknowledged));
  std::fflush(stdout);
  return !verdict.wrong && verdict.lost == 0;
}

Result<void> Demo::live_and_die(Subprocess& process, std::uint64_t kill) {
  const std::uint64_t target = std::max(kill_point(kill), judge_.position() + 1);
  if (nodes_) TRY(nodes_->plan(judge_.position(), target, stretch()));
  const std::uint64_t latest =
      std::min(std::max((kill + 1) * stretch(), target), options_.transactions);
  process.write_line(fmt::format("go {} {}", judge_.position(), latest));
  const auto began = Steady::now();
  // Kills the process at its point in the sequence, while transactions are in flight. When this
  // process is too slow for that, the other one waits at the end of its part.
  while (process.running() && counters_->acknowledged < latest &&
         (counters_->acknowledged < target || counters_->submitted == counters_->acknowledged)) {
    ::usleep(200);
    if (nodes_) TRY(nodes_->step(counters_->acknowledged));
  }
  if (!process.running())
    return fail(ErrorCode::kRefused,
                fmt::format("the resource manager ended before it was killed (exit status {})",
                            process.wait()));
  process.kill_and_wait();
  working_seconds_ += seconds_since(began);
  ++kills_;
  fmt::print("kill -9 {}number {:2}: {:9} transactions acknowledged, {} in flight\n",
             nodes_ ? "of the resource manager, " : "", kills_, counters_->acknowledged.load(),
             counters_->submitted - counters_->acknowledged);
  std::fflush(stdout);
  return ok();
}

Result<void> Demo::live_to_the_end(Subprocess& process) {
  if (nodes_) TRY(nodes_->revive());
  process.write_line(fmt::format("go {} 0", judge_.position()));
  const auto began = Steady::now();
  const auto line = process.read_line();
  working_seconds_ += seconds_since(began);
  if (!line || *line != "finished" || process.wait() != 0)
    return fail(
        ErrorCode::kRefused,
        fmt::format("the resource manager did not finish (exit status {})", process.wait()));
  fmt::print("finished: {} transactions acknowledged; closed and started once more\n",
             counters_->acknowledged.load());
  return ok();
}

Result<bool> Demo::run() {
  const auto began = Steady::now();
  for (std::uint64_t life = 0;; ++life) {
    ASSIGN_OR_RETURN(Subprocess process, Subprocess::start_self(words_of(life_options())));
    ASSIGN_OR_RETURN(const LifeReport report, begin_life(process));
    if (life > 0) recoveries_ms_.push_back(static_cast<double>(report.recovery_us) / 1e3);
    if (!judge(report)) break;
    if (life > options_.kills) break;  // this life only compared the state after the clean end
    if (life < options_.kills)
      TRY(live_and_die(process, life));
    else
      TRY(live_to_the_end(process));
  }
  fmt::print("\n{} transactions in {:.1f} s, {:.0f} per second while it ran; killed {} times{}\n",
             judge_.position(), seconds_since(began),
             static_cast<double>(judge_.position()) / working_seconds_, kills_,
             nodes_ ? fmt::format(", and journal nodes {} times", nodes_->kills()) : "");
  if (nodes_) TRY(nodes_->stop());
  print_summary();
  return lost_ == 0 && wrong_ == 0 && judge_.position() == options_.transactions;
}

void Demo::print_summary() const {
  std::vector<double> sorted = recoveries_ms_;
  std::sort(sorted.begin(), sorted.end());
  if (!sorted.empty())
    fmt::print("recovery: fastest {:.0f} ms, median {:.0f} ms, slowest {:.0f} ms\n", sorted.front(),
               sorted[sorted.size() / 2], sorted.back());
  print_sizes(directory_);
  fmt::print("\nlost {}, wrong {}\n\n", lost_, wrong_);
  show_files(directory_, nodes_ ? "node1/rm" : "journal", "images");
}

}  // namespace

Result<bool> run_demo(const DemoOptions& options) {
  ASSIGN_OR_RETURN(Sequence sequence,
                   Sequence::open(options.trace, options.transactions, options.seed));
  ASSIGN_OR_RETURN(std::string directory, make_demo_directory(options.keep));
  ASSIGN_OR_RETURN(SharedCounters counters, SharedCounters::create(directory + "/counters"));
  std::optional<DyingNodes> nodes;
  if (options.journal == "quorum") {
    ASSIGN_OR_RETURN(DyingNodes started, DyingNodes::start(directory, options));
    nodes.emplace(std::move(started));
  }
  fmt::print(
      "Varve demo: a resource manager replays the life of a cluster ({}) on {}.\n"
      "The files are in {}\n"
      "It is killed with SIGKILL {} times, always with transactions in flight. After each restart\n"
      "the demo compares the state with the transactions that were acknowledged before.\n\n",
      options.trace.empty() ? "built-in generator" : options.trace,
      nodes ? "a quorum of three journal nodes" : "an embedded journal", directory, options.kills);
  if (nodes)
    fmt::print("The journal nodes are killed as often, one at a time, and started again.\n\n");
  std::fflush(stdout);
  return Demo(options, std::move(directory), std::move(counters), Judge(std::move(sequence)),
              std::move(nodes))
      .run();
}

}  // namespace varve
