// A quorum as the viewers see it. One node that answers is enough, because people look at a journal
// when something is wrong. Without a majority the log may end earlier than the journal's does.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/view/found_log.h"

namespace varve {

// The directory of the log's only part has the images on the nodes, and can only be read. An image
// is read from its end, and a node sends it from its beginning. So open() fetches it into a file in
// $TMPDIR or /tmp. That file has no name: it is gone when it is closed or the process dies.
//
// Logs a warning when no majority answers. Errors: kIo: no node gives a copy.
Task<Result<FoundLog>> view_quorum(Seams seams, JournalUrl url);

}  // namespace varve
