// `varve log verify`: checks every byte of a journal directory, or of single segments.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints a line for each finding and a summary. --json: an object for each finding, then one for
// the summary.
Task<void> log_verify(Viewer& viewer);

}  // namespace varve
