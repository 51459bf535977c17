// Removes the files of a closed journal of any kind. The image directories of replicas stay,
// because after a move they belong to the journal's new location.
//
// A store keeps its VERSION as a mark, its claims, and the commits without data. A writer that has
// slept through the removal must still find its next name taken (S12). A shared directory keeps its
// VERSION and its epochs for the same reason.
//
// Threads: the event loop's.
// Errors:  what was removed is gone, and the same call removes the rest.
#pragma once

#include <string>
#include <vector>

#include "journal/backup/move/journal_closing.h"

namespace varve {

// Precondition: the journal has no nodes.
Task<Result<bool>> removal_has_begun(Seams seams, JournalUrl url);

// Lines for people.
struct RemovalPlan {
  std::vector<std::string> removed;  // empty: nothing is left to remove
  std::vector<std::string> kept;
};
// Changes nothing. `ending` is from look_at_ending().
Task<Result<RemovalPlan>> plan_removal(Seams seams, JournalUrl url, JournalEnding ending);

// `ending` is from close_journal(). Tells `watcher` of each copy that is gone. Returns a line for
// each node that still has its copy, or may have it.
// Errors: kRefused: the journal is not closed.
Task<Result<std::vector<std::string>>> remove_journal(Seams seams, JournalUrl url,
                                                      JournalEnding ending, WorkWatcher& watcher);

}  // namespace varve
