// Implements ReplicaLinks with notes (heartbeat objects) in a store. Each process writes its own
// note four times per election timeout, and reads the notes of the others. The writer counts as
// dead when it has shown no life for one election timeout, by the reader's own clock (S17). The
// notes also carry campaigns, and the answers to an operator's requests.
//
// Threads: the event loop's.
// Errors:  a failed call of the store is retried, and only the first error is logged. A replica
//          that cannot reach the store starts no election.
#pragma once

#include "journal/heartbeats/heartbeat_board.h"
#include "journal/wire/replica_links.h"

namespace varve {

// `callbacks` must outlive the links.
kj::Own<ReplicaLinks> heartbeat_links(Seams seams, NotePlace place, ElectionCallbacks& callbacks);

}  // namespace varve
