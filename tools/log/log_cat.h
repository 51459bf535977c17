// `varve log cat`: prints every transaction of segments, in order, one line each.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints the transactions whose digests hold. A torn tail is reported as a note, damage as a
// problem. Segments behind a damaged one are printed too.
Task<void> log_cat(Viewer& viewer);

}  // namespace varve
