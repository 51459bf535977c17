// `varve log stat`: prints the namespace of a log and the contents of its segments.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints a line for the directory, then one for each segment. --json: an object for each.
Task<void> log_stat(Viewer& viewer);

}  // namespace varve
