// Goes the way of a client to each replica that listens: it connects, greets, and hears the answer
// (protocol R93). It submits nothing.
//
// Threads: the event loop's.
// Errors:  a replica that cannot be reached is a finding, not an error.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

struct ClientWay {
  enum class End : std::uint8_t {
    kOpen,     // the replica answers, if only that this certificate may not submit
    kClosed,   // no client on this machine reaches it
    kUntried,  // this program could not try
  };
  wire::ReplicaInfo replica;
  End end = End::kUntried;
  std::string text;  // for people
};

// In the order of `replicas`, without those that do not listen. It takes 5 s at most.
Task<std::vector<ClientWay>> try_client_ways(Seams seams, std::vector<FoundReplica> replicas);

}  // namespace varve
