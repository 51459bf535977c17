// `varve image verify`: checks every byte of images.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints a line for each image and a summary; --json: an object for each image.
Task<void> image_verify(Viewer& viewer);

}  // namespace varve
