// --from and --to as times. A transaction has the time of its frame, by the writer's clock.
#pragma once

#include "base/task.h"
#include "editlog/format/time_search.h"
#include "tools/view/log_walk.h"
#include "tools/view/view_options.h"
#include "tools/view/viewer.h"

namespace varve {

// Gives `search` the rest of the log.
Task<Result<void>> search_log(LogWalk& log, TimeSearch& search);

// True when --from is behind --to.
bool is_reversed(const ViewOptions& options);

// Sets `from` and `to` by their times, from the logs of `paths`. The range begins with the first
// frame that is not older than its start, and ends before the first one that is newer than its end.
// Where a step of a clock leaves doubt, the range has all frames in doubt, and `viewer` gets a
// note. Errors: those of reading a log; kNotFound when the log of the range's end is purged.
Task<Result<void>> times_to_txids(Viewer& viewer, ViewOptions& options);

}  // namespace varve
