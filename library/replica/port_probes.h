// Finds out whether clients reach the replicas at their addresses (protocol R163). Each standby
// greets the leader on a new connection every two seconds, and the leader greets each standby. The
// replicas exchange the results in their reports.
//
// A port is at fault when its replica reaches a prober, and no prober reaches that port. A firewall
// that blocks both directions proves nothing about clients, so the leader then stays.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/roles/election.h"
#include "library/roles/replica_core.h"

namespace varve {

class PortProbes {
 public:
  // `arrivals` counts the connections that have come to this replica's port. The election and the
  // core outlive the probes. Precondition: the election has begun.
  PortProbes(Seams seams, Election& election, ReplicaCore& core, bool forwards,
             std::function<std::uint64_t()> arrivals);

 private:
  struct Port {
    std::optional<std::chrono::nanoseconds> fails_since;
    bool is_unreached = false;  // for longer than a failover takes
    std::string problem;        // why this replica cannot submit there; empty: it can
  };

  Task<void> run();
  std::vector<wire::ReplicaInfo> targets() const;
  Task<void> probe(wire::ReplicaInfo target);
  void judge();
  void judge_own_port(const std::vector<wire::ReplicaInfo>& probers, bool reaches_one);

  Seams seams_;
  Election& election_;
  ReplicaCore& core_;
  const bool forwards_;
  const std::function<std::uint64_t()> arrivals_;
  std::map<Uuid, Port> ports_;  // of the targets whose probe has ended
  std::uint64_t arrived_ = 0;   // at the last judgement
  std::chrono::nanoseconds crowded_until_{0};
  std::string own_fault_;
  std::chrono::nanoseconds own_fault_until_{0};
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
