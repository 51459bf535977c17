// `varve image stat`: prints namespace, txid and contents of images, from their heads and tables of
// contents.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// --json: one object for each image.
Task<void> image_stat(Viewer& viewer);

}  // namespace varve
