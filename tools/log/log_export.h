// `varve log export`: prints all that `varve log import` needs to write the same files again.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Begins with the segment that holds --from, and ends with the frame that holds --to. --where
// chooses among the user's transactions. After an error the last entry is missing, so that the
// output cannot be imported.
Task<Result<void>> log_export(Viewer& viewer);

}  // namespace varve
