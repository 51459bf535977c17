// `varve bench failover`: measures for how long nobody acknowledges transactions after the active
// one of three replicas is killed.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct FailoverBench {
  std::string directory;  // a new one; its parent must exist
  std::uint64_t kills = 20;
  std::uint64_t applications = 1000;  // in the state
  double rate = 10'000;               // transactions per second
  // Where the journal nodes are: "embedded" in the replicas' processes, or "apart" from them.
  std::string nodes = "embedded";
  std::string by = "kill";  // or "stop": the active one stands still
  bool json = false;
  std::string arbiter;  // "zk" or "directory": two replicas have this arbiter; empty: three, none
};

// Fails when an acknowledged transaction was lost, after it has printed the figures.
Result<void> run_failover_bench(const FailoverBench& bench);

}  // namespace varve
