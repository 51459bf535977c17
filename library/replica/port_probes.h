// Finds out whether clients reach the replicas at their addresses (protocol R163). Each standby
// greets the leader on a new connection every two seconds, and the leader greets each standby. The
// replicas exchange the results in their reports.
//
// A port is at fault when its replica reaches a prober, and no prober reaches that port. A firewall
// that blocks both directions proves nothing about clients, so the leader then stays.
//
// A probe has a connection of its own, so it says nothing about the connections on which a standby
// forwards. The probes therefore also ask the forwarder.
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
#include "library/client/replica_connections.h"
#include "library/roles/election.h"
#include "library/roles/replica_core.h"

namespace varve {

class PortProbes {
 public:
  // `forwarder` is null if the replica does not forward. `arrivals` counts the connections that
  // have come to this replica's port. The election, the core and the forwarder outlive the probes.
  // Precondition: the election has begun.
  PortProbes(Seams seams, Election& election, ReplicaCore& core, ReplicaConnections* forwarder,
             std::function<std::uint64_t()> arrivals);

  // Why nothing shows yet that the others reach this process. Once empty, it stays empty. This is a
  // normal part of each start, and so no problem of the replica's health.
  std::string awaited_contact();

 private:
  struct Port {
    std::optional<std::chrono::nanoseconds> fails_since;
    bool is_unreached = false;  // for longer than a failover takes
    std::string problem;        // why this replica cannot submit there; empty: it can
  };

  Task<void> run();
  std::vector<wire::ReplicaInfo> peers() const;
  std::vector<wire::ReplicaInfo> targets() const;
  Task<void> probe(wire::ReplicaInfo target);
  void judge();
  std::string ask_forwarder();
  void judge_own_port(const std::vector<wire::ReplicaInfo>& probers, bool reaches_one);

  Seams seams_;
  Election& election_;
  ReplicaCore& core_;
  ReplicaConnections* const forwarder_;
  const std::function<std::uint64_t()> arrivals_;
  std::map<Uuid, Port> ports_;  // of the targets whose probe has ended
  std::uint64_t arrived_ = 0;   // at the last judgement
  std::chrono::nanoseconds crowded_until_{0};
  Uuid missed_leader_;  // to which the forwarder has no connection; nil: there is none
  std::chrono::nanoseconds missed_since_{0};
  bool awaits_contact_ = true;
  std::string own_fault_;
  std::chrono::nanoseconds own_fault_until_{0};
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
