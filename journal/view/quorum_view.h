// A quorum journal as the viewers see it. One answering node is enough, because people inspect a
// journal when something is wrong. Without a majority, the visible log may end before the real one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/view/found_log.h"

namespace varve {

struct QuorumFindings;  // see journal/admin/quorum_survey.h

// Everything that was acknowledged before a survey is at or below `end` (R44).
struct QuorumTail {
  LogPosition end;
  std::vector<std::string> holders;  // the nodes that have this frame; at least one
  bool stays = false;                // each later writer has this frame (B15)
};
// nullopt: the nodes that are certain of their logs are no majority.
std::optional<QuorumTail> tail_of(const QuorumFindings& findings);

// The frames that these nodes know to be committed. Errors: kIo: no node can be read.
Result<RemoteLog> log_of_copies(Seams seams, const QuorumFindings& findings,
                                const std::string& address);

// The result has one part, whose read-only directory shows the images on the nodes. An image is
// read from its end, but a node sends it from its beginning. So open() downloads the image into a
// file in $TMPDIR or /tmp. That file is unlinked at once, so it vanishes when it is closed or the
// process dies.
//
// Logs a warning when no majority answers, and when the log has a tail that no leader confirms.
// Errors: kIo: no node can be read.
Task<Result<FoundLog>> view_quorum(Seams seams, JournalUrl url);
// Opens an image of any directory. From nodes it downloads only the ends (kImageEndBytes), and the
// file has zeros between them.
kj::Promise<Result<kj::Own<File>>> open_image_ends(Directory& directory, std::string name);

// Returns the position of the last frame before the segment that holds `txid`. A txid above the log
// means the newest segment. nullopt: that segment is the first one, or no node gives the position.
Task<std::optional<LogPosition>> before_segment_of(Seams seams, JournalUrl url, TxId txid);

}  // namespace varve
