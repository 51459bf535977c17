// Writes on the board how far a replica is, every few milliseconds.
//
// Threads: any.
#pragma once

#include <thread>

#include "bench/cluster/replica_board.h"
#include "varve/engine.h"

namespace varve {

class ReplicaReporter {
 public:
  // Both outlive it.
  ReplicaReporter(const Engine& replica, ReplicaRecord& record);

  // At once.
  void report();

 private:
  const Engine& replica_;
  ReplicaRecord& record_;
  std::jthread thread_;  // destroyed first
};

}  // namespace varve
