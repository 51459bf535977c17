// The second half of `varve log stat`, which reads every frame: counts and bytes by kind, epoch and
// minute, the writers, the largest transactions, missing txids, and the longest pauses.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Runs log_stat(), then counts all places together. It goes on behind damage. Memory grows only
// with the rows that it prints.
Task<void> log_stat_and_counts(Viewer& viewer);

}  // namespace varve
