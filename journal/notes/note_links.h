// Links between replicas by notes in a store: rule S17. Each process writes its note four times in
// a lease, and reads those of the others.
//
// Threads: the event loop's.
// Errors:  a store that fails is asked again, and the first reason is logged. Nobody stands then.
#pragma once

#include "journal/notes/note_board.h"
#include "journal/wire/replica_links.h"

namespace varve {

// The voice outlives the links.
kj::Own<ReplicaLinks> note_links(Seams seams, NotePlace place, ElectionVoice& voice);

}  // namespace varve
