// What this node knows of the other copies of a journal, and of its replicas.
#pragma once

#include <algorithm>
#include <cstdint>

#include "journal/node/copy/node_status.h"
#include "journal/quorum/redundancy.h"

namespace varve {

// A member that was not asked yet counts as sound.
inline Redundancy redundancy_of(const JournalCopyStatus& journal, const NodeStatus& node) {
  Redundancy known{journal.configuration, {}, {}};
  for (const Member& member : journal.configuration.members) {
    const auto other = std::ranges::find(node.others, member.address, &OtherNode::address);
    const bool here_and_sound =
        journal.tail_certain && journal.failure.empty() && journal.refusal.empty();
    const bool there = other == node.others.end() ||
                       (other->answers && std::ranges::count(other->missing, journal.name) == 0);
    if (member.disk == journal.disk ? here_and_sound : there) known.sound.push_back(member.disk);
  }
  for (const ReplicaStatus& replica : journal.replicas)
    if (replica.fit) known.replicas.push_back({replica.name, replica.arbiter});
  return known;
}

// Transactions that another replica has applied, or this copy knows to be committed, and that this
// replica has not applied.
inline std::uint64_t behind_of(const ReplicaStatus& replica, const JournalCopyStatus& journal) {
  TxId furthest = std::max(journal.committed.txid, replica.applied);
  for (const ReplicaStatus& other : journal.replicas) furthest = std::max(furthest, other.applied);
  return furthest.value - replica.applied.value;
}

// A replica that was replaced may not know it yet.
inline bool leads(const ReplicaStatus& replica, const JournalCopyStatus& journal) {
  const auto replaced_it = [&](const ReplicaStatus& other) {
    return other.active && other.epoch > replica.epoch;
  };
  return replica.active && std::ranges::none_of(journal.replicas, replaced_it);
}

}  // namespace varve
