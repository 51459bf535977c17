// Checks periodically that the directory of a journal still has the files that the next start
// needs. The writer's syncs are not enough for that: a sync notices only the loss of the file being
// written, and an idle writer does not sync at all.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/journal_url.h"

namespace varve {

// Resolves with journal_lost() when a file is lost. `journal` must outlive the task, and `images`
// is this process's image folder. A standby (`leads` is false) checks only VERSION, because it does
// not know which segments the writer has purged.
Task<Error> until_files_are_lost(Seams seams, JournalUrl url, const Journal& journal,
                                 std::string images, bool leads);

}  // namespace varve
