// What a Service needs of its replica beyond the public interface.
//
// Threads: any but the replica's loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "journal/wire/replica_health.h"
#include "library/query/answer_room.h"
#include "library/query/query_inbox.h"
#include "library/request_counts.h"
#include "varve/replica.h"

namespace varve {

// A transaction in the name of a peer.
struct PeerWrite {
  const std::string& peer;
  const SubmissionId* id;  // may be null
  Bytes transaction;
  std::optional<Error> unfit;  // what the caller has found wrong with it
  std::function<void(Result<Committed>, bool is_repeat)> done;
};

struct NamedHealth {
  std::string replica;  // its name in the elections
  wire::ReplicaHealth health;
};

// Precondition of all: the replica is from start_replica().

// As Engine::try_submit().
bool try_submit_as(Replica& replica, PeerWrite write);
// As Replica::query(), with the further fields of a Query.
void query_as(Replica& replica, Query query);
// As Replica::watch_query(), without a copy of each answer.
QueryWatch watch_as(Replica& replica, const std::string& peer, Bytes question,
                    SharedCompletion on_answer, SeenAnswer seen);
// See ApplyCost.
std::size_t soon_applied_by(Replica& replica);
RequestCounts request_counts_of(const Replica& replica);
NamedHealth health_of(const Replica& replica);

}  // namespace varve
