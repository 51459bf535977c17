// One seed: three replicas that elect by themselves, and three journal nodes. Replicas and nodes
// are killed, replicas stand still, are cut off, lose their disks and have damaged memory. Nodes
// get new disks. Clocks run at 0.99 to 1.01 of true time. Then the faults end. One replica must
// lead, and all must have the same state. At last the active one goes, and another one must lead
// within a lease and a second. Nothing may be missing. replica_checks.h has the other rules, and
// replica_accidents.h more faults.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace varve {

struct ReplicaSimulationOptions {
  std::uint64_t seed = 1;
  unsigned steps = 150;
  bool sync_is_noop = false;
  std::function<void(std::string_view)> trace;
};

struct ReplicaSimulationReport {
  std::string failure;  // empty when no rule was broken
  std::map<std::string, std::uint64_t> counts;
};

ReplicaSimulationReport simulate_replicas(const ReplicaSimulationOptions& options);

}  // namespace varve
