// Disturbs two resource managers and their ZooKeeper at random. After each fault it checks that
// transactions go on, or that they do not, as docs/operating/two-machines.md promises. The demo's
// judge looks for lost transactions and for holds that overlap.
//
// Threads: the one that has started the replicas and the server.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "bench/cluster/cuttable_network.h"
#include "bench/cluster/replica_board.h"
#include "bench/cluster/store_server.h"
#include "bench/demo/disturbance_plan.h"
#include "bench/demo/live_display.h"
#include "bench/demo/replica_host.h"
#include "varve/error.h"

namespace varve {

// One replica's way to the arbiter.
struct ArbiterLine {
  std::unique_ptr<CuttableNetwork> network;
  std::string address;  // for that replica's options

  static Result<ArbiterLine> open(const std::string& arbiter);
};

class PairChaos {
 public:
  // All of these outlive the chaos.
  struct Stage {
    std::vector<ReplicaHost>& replicas;
    CuttableNetwork& network;
    std::vector<ArbiterLine>& lines;  // one for each replica
    StoreServer& arbiter;
    const ReplicaBoard& board;
    LiveDisplay& display;
  };

  PairChaos(Stage stage, std::string logs, std::uint64_t seed)
      : stage_(stage), logs_(std::move(logs)), random_(seed) {}

  // Plays each scene once in a random order, and then again, until the time is over.
  Result<void> run(std::chrono::seconds time);

 private:
  using Scene = Result<void> (PairChaos::*)();

  Result<void> active_machine_fails();
  Result<void> standby_machine_fails();
  Result<void> short_faults();
  Result<void> both_restart();
  Result<void> arbiter_is_away();
  Result<void> arbiter_is_wiped();
  Result<void> machine_fails_without_arbiter();
  Result<void> only_one_side_reaches_the_arbiter();
  Result<void> survivor_restarts_without_arbiter();
  Result<void> only_the_stale_copy_runs();

  Result<void> machine_fails(ReplicaHost& replica);
  Result<void> go_alone(ReplicaHost& victim);
  Disturbance any_fault();
  void begin(Disturbance fault, ReplicaHost& replica);
  Result<void> end(Disturbance fault, ReplicaHost& replica);
  void cut_from_arbiter(const ReplicaHost& replica);
  void rejoin_arbiter();
  Result<void> wipe_arbiter();
  Result<void> wait_until_healed();
  Result<void> expect_work();
  Result<void> expect_no_work();
  void sleep_up_to(std::chrono::milliseconds longest);

  ReplicaHost& active() { return stage_.replicas[stage_.board.newest_reign()->replica]; }
  ReplicaHost& any_replica() { return stage_.replicas[random_() % 2]; }
  ReplicaHost& other_than(const ReplicaHost& one) { return stage_.replicas[1 - one.number()]; }
  std::string journal() const;

  Stage stage_;
  const std::string logs_;  // for error texts
  std::mt19937_64 random_;
  Uuid ballot_;        // at the start of the scene
  Uuid wiped_ballot_;  // the replicas believe in it until they read it again
  std::chrono::nanoseconds longest_pause_{0};
};

}  // namespace varve
