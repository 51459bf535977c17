// `varve image export`: prints all that `varve image import` needs to write the same file again.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Of a directory: its newest image in --from .. --to. --where chooses records.
Task<Result<void>> image_export(Viewer& viewer);

}  // namespace varve
