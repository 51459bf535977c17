// A start needs the log after the newest image. A node does not open its finalized segments again,
// so without these checks only the daily scrub would notice a lost one (protocol R114).
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/disk.h"
#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"

namespace varve {

// Each such segment that is deleted or emptied becomes corruption of the log, which CopyRepair
// mends.
Task<void> look_for_lost_segments(Disk& disk, JournalCopy& copy);

// The first step of a start's check, which is quick. kDamaged: the node would not serve the copy
// after a restart. Any other error of the disk proves nothing, and is not returned (protocol R124).
Task<Result<void>> check_files_of_copy(Disk& disk, std::string directory);

// The whole check of a start (protocol R141). journal_lost(): after a restart the copy would not
// vote, or would lack frames after its newest image. Any other error proves nothing.
Task<Result<void>> check_start_of_copy(Seams seams, JournalCopy& copy);

bool has_lost_segment(JournalCopy& copy);

}  // namespace varve
