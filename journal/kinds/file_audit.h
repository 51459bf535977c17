// Checks that the directory of a journal still has the files that the next start needs. A sync
// notices only the loss of the file that it writes, and an idle writer makes none.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/journal_url.h"

namespace varve {

// Resolves with journal_lost(). `journal` outlives the task, and `images` is the folder of this
// process's images. A standby misses only VERSION: it does not know what the writer has purged.
Task<Error> until_files_are_lost(Seams seams, JournalUrl url, const Journal& journal,
                                 std::string images, bool leads);

}  // namespace varve
