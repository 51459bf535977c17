// A node that was away fetches the missing frames from another member. They are stored as appends
// of the epoch that ordered the pull, under the checks that hold when they are stored (protocol
// R24). A segment that the other member has finalized is one such append (segment_intake.h).
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"

namespace varve {

// Pulls up to `order.to`. Returns the answer of the last append, or the first answer that was not
// Stored. kNotFound: the source has purged the missing frames. It reads nothing while more than
// `pending_bytes_max` wait for the disk.
Task<StoreAnswer> pull_frames(Seams seams, JournalCopy& copy, Epoch epoch, Uuid writer,
                              wire::PullOrder order, std::chrono::nanoseconds patience,
                              std::uint64_t pending_bytes_max);

}  // namespace varve
