// A backup in the layout of a directory: a copy of the log in "journal", and images in "images".
// Each run adds what is new, and removes nothing.
//
// Threads: the event loop's.
// Durable: the backup, when the task resolves. After a crash it restores at least the state of the
//          run before.
#pragma once

#include <string>
#include <string_view>

#include "base/task.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"

namespace varve {

// After a gap, a backup in a directory keeps its earlier log in a folder whose name is this prefix
// and a txid.
inline constexpr std::string_view kEarlierLogPrefix = "journal_until_";

// `images`: a folder to search for images, in addition to the journal's own; may be empty.
// Errors: kExists: `path` holds something other than a backup of this journal; kIo: also when
// the backup is made, and acknowledged transactions may be missing (B14).
Task<Result<void>> back_up_to_directory(WorkContext& context, JournalUrl journal,
                                        std::string images, std::string path);

}  // namespace varve
