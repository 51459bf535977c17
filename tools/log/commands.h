// `varve log verify`: checks every byte of a journal directory, or of single segments.
#pragma once

#include "base/task.h"
#include "base/text/json_writer.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints a line for each finding and a summary. --json: an object for each finding, then one for
// the summary.
Task<void> log_verify(Viewer& viewer);
// The same, but it writes the lines of --json as one array, and prints only problems.
Task<void> list_log_findings(Viewer& viewer, JsonWriter& json);

}  // namespace varve
