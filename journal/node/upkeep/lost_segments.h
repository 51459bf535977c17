// A start needs the log after the newest image. A node does not open its finalized segments again,
// so without these checks only the daily scrub would notice a lost one (protocol R114).
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/disk.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"

namespace varve {

// Each such segment that is deleted or emptied becomes corruption of the log, which CopyRepair
// mends.
Task<void> look_for_lost_segments(Disk& disk, JournalCopy& copy);

// Fails with kDamaged if a file is missing without which the node would not serve the copy after a
// restart. Any other error of the disk proves nothing, and is not returned (protocol R124).
Task<Result<void>> check_files_of_copy(Disk& disk, std::string directory);

bool has_lost_segment(JournalCopy& copy);

}  // namespace varve
