// A store at either end of a move (rule S20 of docs/internals/store-protocol.md).
//
// Threads:   the event loop's.
// Invariant: replicas write to a store only while its newest configuration names the store, and no
//            place that the journal has gone to.
#pragma once

#include "journal/kinds/journal_kind.h"
#include "journal/stored/stored_log.h"

namespace varve {

// Only reads. With `moves_to` it refuses what cannot move there.
Task<Result<kj::Own<JournalSource>>> open_stored_source(Seams seams, JournalUrl url,
                                                        std::string moves_to);
// Takes the journal over, unless it has gone to `moves_to` already.
Task<Result<kj::Own<JournalSource>>> take_stored_source(Seams seams, JournalUrl url, ReignFor reign,
                                                        std::string moves_to, WorkWatcher& watcher);

Task<Result<kj::Own<JournalTarget>>> open_stored_target(Seams seams, JournalUrl url,
                                                        CopiedHistory history,
                                                        WorkWatcher& watcher);
Task<Result<Vacancy>> look_at_stored_target(Seams seams, JournalUrl url);
// A move or a restore has begun to fill the store, and has not made it the journal's home.
bool is_unfinished_copy(const StoredLog& log);

}  // namespace varve
