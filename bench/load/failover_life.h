// One life of one of the three replicas of `varve bench failover`. The one that leads first fills
// the state, if nobody has, and then takes transactions at a fixed rate.
//
// It obeys one command (see bench/cluster/replica_service.h): "follow JOURNAL" starts the replica.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "bench/cluster/replica_board.h"
#include "varve/error.h"

namespace varve {

struct FailoverBoard {
  ReplicaBoard replicas;
  std::atomic<std::int64_t> active_ns{0};  // steady_clock when a replica last learned that it leads
  std::atomic<std::int64_t> commit_ns{0};  // median of the newest reign's transactions
};

struct FailoverLifeOptions {
  std::string name;
  std::uint64_t number = 0;  // from 0
  std::string directory;     // its disk
  std::string board;         // the file of the FailoverBoard
  std::string listen;        // host:port of its journal node; empty: it has none
  std::uint64_t applications = 0;
  double rate = 0;  // transactions per second
  std::string arbiter;  // its address; empty: none
};

// The life of replica `number`, below the directory of a run that has `directory`/board.
FailoverLifeOptions life_below(const std::string& directory, std::uint64_t number);

// The words behind `varve` that start such a process.
std::vector<std::string> words_of(const FailoverLifeOptions& options);

Result<void> run_failover_life(const FailoverLifeOptions& options);

}  // namespace varve
