// Whether a standby could take over, by what it has tried since a command began to look (protocol
// R93). Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/election_link.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

// A command waits for so long until a replica has tried its nodes and its arbiter again.
inline constexpr std::chrono::seconds kStandbyProofTimeout = kBallotLook + kWriterTryInterval;

class StandbyProof {
 public:
  // From the worst to the best.
  enum class End : std::uint8_t {
    kFailed,
    kBehind,
    kAwaited,  // its next tries have not ended
    kProved,
  };
  struct Verdict {
    End end = End::kFailed;
    std::string why;  // without the standby's name; empty only for kProved
  };

  // A standby must reach what the furthest replica has in `first`.
  explicit StandbyProof(const ReplicaFindings& first);

  // `rest`: the nodes that would be left.
  Verdict judge(const ReplicaFindings& findings, const FoundReplica& standby, Redundancy rest);
  // It has spoken since the command began. Nodes list a dead one until the lease is over.
  bool lives(const wire::ReplicaInfo& replica);
  // The voters of `rest` would need the arbiter, and its view of that is older than the command.
  bool awaits_arbiter(const wire::ReplicaInfo& replica, const Redundancy& rest);

 private:
  std::uint64_t since_us(const wire::ReplicaInfo& replica);

  TxId applied_;
  std::map<Uuid, std::uint64_t> first_told_us_;  // by the id of a replica, and by its clock
};

// A node that is not ready may still vote, for example when its disk is full. A standby that wins
// with that vote may keep the lead, although only another standby could commit.
std::optional<std::string> why_winner_stalls(const ReplicaFindings& findings,
                                             const wire::ReplicaInfo& standby,
                                             const std::function<Redundancy(Redundancy)>& rest_of);

}  // namespace varve
