// A quorum journal as the viewers see it. One answering node is enough, because people inspect a
// journal when something is wrong. Without a majority, the visible log may end before the real one.
#pragma once

#include <optional>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/view/found_log.h"

namespace varve {

// The result has one part, whose read-only directory shows the images on the nodes. An image is
// read from its end, but a node sends it from its beginning. So open() downloads the image into a
// file in $TMPDIR or /tmp. That file is unlinked at once, so it vanishes when it is closed or the
// process dies.
//
// Logs a warning when no majority answers. Errors: kIo: no node gives a copy.
Task<Result<FoundLog>> view_quorum(Seams seams, JournalUrl url);

// Returns the position of the last frame before the segment that holds `txid`. A txid above the log
// means the newest segment. nullopt: that segment is the first one, or no node gives the position.
// A node of 0.3.0 never gives it.
Task<std::optional<LogPosition>> before_segment_of(Seams seams, JournalUrl url, TxId txid);

}  // namespace varve
