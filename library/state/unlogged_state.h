// A state is unlogged if it holds transactions that are not in the log. Its replica then neither
// follows nor leads (protocol R39). This happens when the disks of a journal are rolled back to an
// older copy while a replica keeps running, or keeps its images. StateRescue saves such a state.
//
// Threads: the event loop's.
#pragma once

#include "base/task.h"
#include "journal/journal.h"
#include "library/state/apply/live_state.h"

namespace varve {

// Marks the state as unlogged. Precondition: the log does not have the state's last frame.
void mark_unlogged(const Journal& journal, LiveState& live);

// Marks the state as unlogged if the journal says that the state's last frame will never be
// committed. `trouble` is the error from reading the log after the state. The journal is asked only
// if that error is kDamaged, or the state is ahead of the log's end.
Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble);

}  // namespace varve
