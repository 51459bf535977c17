// Decides when a host that hangs may ask for its restart, so that no request of a client restarts a
// majority at once (protocol R176). A host whose loop hangs can tell the others nothing. So each
// host only reads the list of replicas, and the hosts take turns by the wall clock. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "journal/quorum/status/replica_findings.h"

namespace varve {

struct HungHost {
  std::string name;                         // of its replica
  std::vector<std::string> node_addresses;  // of the node in its process, as a member
  std::chrono::seconds hangs_for{0};
  std::chrono::milliseconds hang_time{0};  // see ServiceOptions
};

// `found` is a complete survey of the host's journal.
bool has_turn_to_restart(const HungHost& host, const ReplicaFindings& found, std::uint64_t wall_us);

}  // namespace varve
