// What a replica does about other replicas that may disagree with it at a transaction: they have
// another build, or more memory (protocol R154, R171, R172).
//
// Threads: the event loop's.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/open/opened_journal.h"
#include "library/roles/leader_config.h"

namespace varve {

// A replica that tells no build does not count.
bool has_other_build(const std::vector<wire::ReplicaInfo>& others, std::uint64_t build);

// Whether a live replica has applied the transaction at which this replica has failed. It waits
// until each standby of this build has failed there too, but at most half an election timeout.
Task<bool> has_live_replica_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                                    TxId txid);
// The same, and the last reports of the replicas that are away count too.
Task<bool> has_anybody_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                               TxId txid);

// For a replica that closes. It may be the last one whose build can apply the log. So it waits
// until another replica has its state, and makes an image if that takes one.
// Precondition: the state is good and readable, and nothing is applied any more.
Task<void> pass_state_on(Seams seams, const LeaderConfig& config, const LeaderOwner& owner,
                         LiveState& state, std::function<Task<Result<OpenedJournal>>()> open);

}  // namespace varve
