// `varve log diff A B`: finds the first transaction in which two logs differ.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Of two paths. That one log ends earlier, or begins later, is no difference.
Task<void> log_diff(Viewer& viewer);

}  // namespace varve
