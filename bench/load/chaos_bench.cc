#include "bench/load/chaos_bench.h"

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <boost/filesystem.hpp>
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <random>
#include <thread>
#include <vector>

#include "base/result.h"
#include "bench/cluster/cuttable_network.h"
#include "bench/cluster/journal_chores.h"
#include "bench/cluster/node_process.h"
#include "bench/cluster/replica_child.h"
#include "bench/cluster/shared_memory.h"
#include "bench/cluster/wait_until.h"
#include "bench/load/bench_options.h"
#include "bench/load/bench_report.h"
#include "bench/load/failover_life.h"
#include "bench/load/load.h"
#include "bench/load/node_level.h"

namespace varve {
namespace {

using std::chrono::steady_clock;

constexpr const char* kJournalName = "rm";
constexpr std::size_t kNodes = 3;
constexpr std::chrono::seconds kStepPatience{120};
constexpr std::chrono::seconds kPauseMax{10};
constexpr std::uint64_t kSegmentBytes = 4u << 20;  // so that nodes roll and purge
constexpr std::uint64_t kApplications = 1000;
constexpr std::uint64_t kDiskReserve = 64u << 20;
constexpr std::uint64_t kMoreThanAnyDisk = 1ull << 40;

enum class ChaosFault : std::uint8_t { kNone, kKill, kStop, kCutOff, kLoseDisk, kFullDisk };

const char* in_words(ChaosFault fault) {
  switch (fault) {
    case ChaosFault::kNone:
      return "well";
    case ChaosFault::kKill:
      return "killed";
    case ChaosFault::kStop:
      return "stopped";
    case ChaosFault::kCutOff:
      return "cut off";
    case ChaosFault::kLoseDisk:
      return "without its disk";
    case ChaosFault::kFullDisk:
      return "with a full disk";
  }
  return "";
}

void print_reigns(const ReplicaBoard& board) {
  for (std::uint64_t number = 0; number < board.reigns_begun; ++number) {
    const ReignRecord& reign = board.reigns[number];
    fmt::print(stderr, "varve bench: rm{} began after {} and acknowledged up to {}\n",
               reign.replica + 1, reign.start.position.load(), reign.counters.acknowledged.load());
  }
}

// The longest time in which nobody acknowledged a transaction.
class PauseWatch {
 public:
  explicit PauseWatch(const ReplicaBoard& board)
      : thread_([this, &board](const std::stop_token& stop) { watch(board, stop); }) {}

  std::chrono::nanoseconds longest() const { return std::chrono::nanoseconds(longest_ns_); }

 private:
  void watch(const ReplicaBoard& board, const std::stop_token& stop) {
    std::uint64_t seen = 0;
    auto since = steady_clock::now();
    for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(5))) {
      const std::uint64_t acknowledged = board.newest_reign()->counters.acknowledged;
      const auto now = steady_clock::now();
      longest_ns_ = std::max<std::int64_t>(longest_ns_, (now - since).count());
      if (acknowledged == seen) continue;
      seen = acknowledged;
      since = now;
    }
  }

  std::atomic<std::int64_t> longest_ns_{0};
  std::jthread thread_;  // destroyed first
};

class ChaosRun {
 public:
  // All outlive it. `directory`: an absolute path.
  ChaosRun(const ChaosBench& bench, std::string directory, FailoverBoard& board,
           CuttableNetwork& network, std::uint64_t seed)
      : bench_(bench),
        directory_(std::move(directory)),
        board_(board),
        network_(network),
        random_(seed) {}

  Result<void> carry_out();

 private:
  // In the network the nodes come first, and then the replicas.
  static std::size_t place_of(std::size_t replica) { return kNodes + replica; }
  bool percent(unsigned chance) { return random_() % 100 < chance; }
  Result<void> wait(const std::string& what, const std::function<bool()>& condition) const {
    return wait_until(what, condition, kStepPatience, directory_ + "/*.log");
  }

  Result<void> start_all();
  Result<void> start_node(std::size_t node);
  // A node that must leave more free than there is has a full disk.
  Result<void> restart_node(std::size_t node, std::uint64_t disk_reserve);
  Result<void> start_replica(std::size_t replica);
  Result<void> disturb();
  ChaosFault choose(bool node, bool may_cut);
  Result<void> begin_at_node(ChaosFault fault, std::size_t node);
  void begin_at_replica(ChaosFault fault, std::size_t replica);
  Result<void> end_at_node(ChaosFault fault, std::size_t node);
  Result<void> end_at_replica(ChaosFault fault, std::size_t replica);
  Result<void> catch_up();
  Result<void> judge(std::chrono::nanoseconds longest_pause) const;

  const ChaosBench bench_;
  const std::string directory_;
  FailoverBoard& board_;
  CuttableNetwork& network_;
  std::mt19937_64 random_;
  std::vector<NodeProcess> nodes_;
  std::vector<FailoverLifeOptions> lives_;
  std::vector<ReplicaChild> replicas_;
  std::string journal_;
  std::map<std::string, unsigned> faults_;  // how often
};

Result<void> ChaosRun::start_node(std::size_t node) {
  TRY(nodes_[node].start_again());
  network_.set_node(node, nodes_[node].pid(), nodes_[node].port());
  return ok();
}

Result<void> ChaosRun::restart_node(std::size_t node, std::uint64_t disk_reserve) {
  nodes_[node].kill();
  nodes_[node].set_disk_reserve(disk_reserve);
  return start_node(node);
}

Result<void> ChaosRun::start_replica(std::size_t replica) {
  ASSIGN_OR_RETURN([[maybe_unused]] const unsigned port,
                   replicas_[replica].start(words_of(lives_[replica])));
  network_.set_node(place_of(replica), replicas_[replica].pid(), 0);
  return replicas_[replica].order("follow " + journal_);
}

Result<void> ChaosRun::start_all() {
  std::vector<std::string> addresses;
  for (std::size_t node = 0; node < kNodes; ++node) {
    NodeProcessOptions options;
    options.directory = fmt::format("{}/node{}", directory_, node + 1);
    options.log = options.directory + ".log";
    options.segment_bytes = kSegmentBytes;
    ASSIGN_OR_RETURN(NodeProcess process, NodeProcess::start(std::move(options)));
    nodes_.push_back(std::move(process));
    network_.set_node(node, nodes_[node].pid(), nodes_[node].port());
    addresses.push_back(network_.address(node));
  }
  journal_ = address_of(kJournalName, addresses);
  TRY(format_journal(journal_));
  for (std::uint64_t number = 0; number < ReplicaBoard::kReplicas; ++number) {
    FailoverLifeOptions life = life_below(directory_, number);
    life.applications = kApplications;
    life.rate = bench_.rate;
    boost::system::error_code ignored;  // the process reports it
    boost::filesystem::create_directory(life.directory, ignored);
    replicas_.emplace_back(life.name, life.directory + ".log");
    lives_.push_back(std::move(life));
    TRY(start_replica(number));
  }
  return wait("a replica had filled the state",
              [this] { return board_.replicas.newest_reign() != nullptr; });
}

ChaosFault ChaosRun::choose(bool node, bool may_cut) {
  if (percent(25)) return ChaosFault::kNone;
  if (node && percent(15)) return ChaosFault::kLoseDisk;
  if (node && percent(15)) return ChaosFault::kFullDisk;
  if (may_cut && percent(35)) return ChaosFault::kCutOff;
  return percent(50) ? ChaosFault::kKill : ChaosFault::kStop;
}

Result<void> ChaosRun::begin_at_node(ChaosFault fault, std::size_t node) {
  if (fault == ChaosFault::kKill || fault == ChaosFault::kLoseDisk) nodes_[node].kill();
  if (fault == ChaosFault::kStop) nodes_[node].pause();
  if (fault == ChaosFault::kCutOff) network_.cut_off(node);
  return fault == ChaosFault::kFullDisk ? restart_node(node, kMoreThanAnyDisk) : ok();
}

void ChaosRun::begin_at_replica(ChaosFault fault, std::size_t replica) {
  if (fault == ChaosFault::kKill) replicas_[replica].kill();
  if (fault == ChaosFault::kStop) replicas_[replica].pause();
  if (fault == ChaosFault::kCutOff) network_.cut_off(place_of(replica));
}

// One node and one replica at a time, so the others can go on.
Result<void> ChaosRun::disturb() {
  const std::size_t node = random_() % kNodes;
  const std::size_t active = board_.replicas.newest_reign()->replica;
  const std::size_t replica = percent(70) ? active : random_() % ReplicaBoard::kReplicas;
  const ChaosFault at_node = choose(true, true);
  const ChaosFault at_replica = choose(false, at_node != ChaosFault::kCutOff);
  ++faults_[fmt::format("nodes {}", in_words(at_node))];
  ++faults_[fmt::format("replicas {}", in_words(at_replica))];
  fmt::print(stderr, "varve bench: node {} is {}, {}{} is {}\n", node + 1, in_words(at_node),
             replica == active ? "the active " : "", lives_[replica].name, in_words(at_replica));
  TRY(begin_at_node(at_node, node));
  begin_at_replica(at_replica, replica);
  std::this_thread::sleep_for(std::chrono::milliseconds(200 + random_() % 4000));
  TRY(end_at_replica(at_replica, replica));
  TRY(end_at_node(at_node, node));
  return catch_up();
}

Result<void> ChaosRun::end_at_replica(ChaosFault fault, std::size_t replica) {
  if (fault == ChaosFault::kCutOff) network_.rejoin();
  if (fault == ChaosFault::kStop) replicas_[replica].go_on();
  return fault == ChaosFault::kKill ? start_replica(replica) : ok();
}

Result<void> ChaosRun::end_at_node(ChaosFault fault, std::size_t node) {
  if (fault == ChaosFault::kCutOff) network_.rejoin();
  if (fault == ChaosFault::kStop) nodes_[node].go_on();
  if (fault == ChaosFault::kKill) return start_node(node);
  if (fault == ChaosFault::kFullDisk) return restart_node(node, kDiskReserve);
  if (fault != ChaosFault::kLoseDisk) return ok();
  boost::system::error_code error;
  boost::filesystem::remove_all(nodes_[node].directory(), error);
  if (error) return fail(ErrorCode::kIo, fmt::format("erasing a disk: {}", error.message()));
  TRY(start_node(node));
  return readmit_node(journal_, network_.address(node));
}

// The next fault may hit any node, so each one must have everything first.
Result<void> ChaosRun::catch_up() {
  const TxId end{board_.replicas.furthest()};
  for (const NodeProcess& node : nodes_) {
    NodeLevel level(node.address(), kJournalName);
    TRY(wait(fmt::format("the journal node {} had the whole log", node.address()), [&] {
      const Result<TxId> stored = level.ask();
      return stored && *stored >= end;
    }));
  }
  return wait("all replicas followed", [this] { return board_.replicas.all_follow(); });
}

Result<void> ChaosRun::judge(std::chrono::nanoseconds longest_pause) const {
  BenchReport report;
  for (const auto& [what, times] : faults_) {
    std::string key = what;
    std::ranges::replace(key, ' ', '_');
    report.add(key, times);
  }
  report.add("reigns", static_cast<double>(board_.replicas.reigns_begun));
  report.add("acknowledged",
             static_cast<double>(board_.replicas.newest_reign()->counters.acknowledged));
  report.add("longest_pause_ms", std::chrono::duration<double, std::milli>(longest_pause).count());
  report.add("lost", static_cast<double>(board_.replicas.lost()));
  report.print(bench_.json);
  if (board_.replicas.lost() > 0) {
    print_reigns(board_.replicas);
    return fail(
        ErrorCode::kDamaged,
        fmt::format("acknowledged transactions were lost; the files are in {}", directory_));
  }
  if (longest_pause > kPauseMax)
    return fail(ErrorCode::kBusy,
                fmt::format("nobody acknowledged anything for {:.1f} s; the files "
                            "are in {}",
                            std::chrono::duration<double>(longest_pause).count(), directory_));
  return ok();
}

Result<void> ChaosRun::carry_out() {
  TRY(start_all());
  const PauseWatch pauses(board_.replicas);
  const auto until = steady_clock::now() + std::chrono::seconds(bench_.seconds);
  while (steady_clock::now() < until) TRY(disturb());
  return judge(pauses.longest());
}

}  // namespace

Result<void> run_chaos_bench(const ChaosBench& bench) {
  ASSIGN_OR_RETURN(const std::string directory, make_new_directory(bench.directory));
  ASSIGN_OR_RETURN(SharedMemory<FailoverBoard> board,
                   SharedMemory<FailoverBoard>::create(directory + "/board"));
  ASSIGN_OR_RETURN(const std::unique_ptr<CuttableNetwork> network,
                   CuttableNetwork::start(kNodes + ReplicaBoard::kReplicas));
  const std::uint64_t seed = bench.seed != 0 ? bench.seed : std::random_device()();
  fmt::print(stderr, "varve bench: --seed {} makes the same plan\n", seed);
  const auto run = std::make_unique<ChaosRun>(bench, directory, *board, *network, seed);
  return run->carry_out();
}

}  // namespace varve
