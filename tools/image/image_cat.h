// `varve image cat`: prints every record of an image, in order, one line each.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// When the path is a directory: its newest image.
// --json: {"section":"applications","record":{...}}.
Task<void> image_cat(Viewer& viewer);

}  // namespace varve
