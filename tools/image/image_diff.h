// `varve image diff A B`: prints the records that were added, removed or changed, by section.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Of two places; of a directory the newest image counts. In a section without a key a changed
// record shows as removed and added. --json prints a changed record in both forms.
Task<void> image_diff(Viewer& viewer);

}  // namespace varve
