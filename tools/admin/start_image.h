// Looks for the image that a start would load, in a journal without nodes. It reads only the
// header, the trailer and the table of contents, takes no lock, and changes nothing.
//
// Threads: the event loop's.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/admin/journal_source.h"
#include "journal/journal_url.h"

namespace varve {

// The txid of the newest image of `log` that opens, or 0. `log` describes the journal at `url`.
Task<Result<TxId>> find_start_image(Seams seams, JournalUrl url, const JournalSource& log);

// True: the log is purged, and no image reaches its beginning. False without elections.
Task<Result<bool>> lacks_start_image(Seams seams, JournalUrl url);

}  // namespace varve
