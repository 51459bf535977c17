// Does to a replica what the plan says, and brings it back.
//
// Threads: one.
#pragma once

#include <string>
#include <vector>

#include "bench/cluster/cuttable_network.h"
#include "bench/demo/disturbance_plan.h"
#include "bench/demo/replica_host.h"
#include "varve/error.h"

namespace varve {

class Disturber {
 public:
  // Both outlive it. `journal`: its URL. On a store the network is null: nobody is cut off.
  Disturber(std::vector<ReplicaHost>& replicas, CuttableNetwork* network, std::string journal)
      : replicas_(replicas), network_(network), journal_(std::move(journal)) {}

  // Returns what was done, in words.
  Result<std::string> begin(Disturbance what, ReplicaHost& replica);
  // Returns when the replica follows again, and how it came back, in words; empty: it was never
  // away.
  Result<std::string> end(Disturbance what, ReplicaHost& replica);

 private:
  std::vector<ReplicaHost>& replicas_;
  CuttableNetwork* network_;
  const std::string journal_;
};

}  // namespace varve
