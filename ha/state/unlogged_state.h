// A state that holds transactions which are not in the log (protocol R39). It comes about when the
// disks of a journal go back to an older copy while a replica runs, or while it keeps its images.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "ha/state/live_state.h"
#include "journal/journal.h"

namespace varve {

// Marks the state as unlogged. The caller knows that the log does not have its last frame.
void mark_unlogged(const Journal& journal, LiveState& live);

// Marks the state as unlogged if the journal says that its last frame is never committed.
// `trouble` is why the log could not be read behind the state. Most troubles need no question.
Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble);

// Saves the state as an image in `directory`, from which no replica loads.
// Precondition: live.unlogged() and live.is_good().
Task<Result<void>> save_unlogged(Seams seams, LiveState& live, std::string directory);

}  // namespace varve
