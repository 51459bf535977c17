// Two replicas may disagree about whether apply() fails at a transaction, because they have
// different builds or different amounts of memory. These functions find out what the other replicas
// did, and hand a state over to them (protocol R154, R171, R172).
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

// True if another replica reports a build that is not `build`. A replica that reports no build does
// not count.
bool has_other_build(const std::vector<wire::ReplicaInfo>& others, std::uint64_t build);

// Returns whether a live replica has applied `txid`, the transaction at which this replica has
// failed. The function waits until each standby of this build has failed there too, but at most
// half an election timeout.
Task<bool> has_live_replica_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                                    TxId txid);
// As has_live_replica_applied(), but the last reports of unreachable replicas count too.
Task<bool> has_anybody_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                               TxId txid);

// Call when the replica closes. The remaining replicas may all have another build, which may fail
// at a transaction that this replica has applied. So the function waits until another replica can
// continue from this state. If none can within 2 s, or one asks for an image, the function makes an
// image of this state for them (R171).
// Precondition: the state is good and readable, and nothing is applied any more.
Task<void> pass_state_on(Seams seams, const LeaderConfig& config, const LeaderOwner& owner,
                         LiveState& state, std::function<Task<Result<OpenedJournal>>()> open);

}  // namespace varve
