// `varve image check`: finds what is wrong with a state although every digest holds.
#pragma once

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Prints each record that does not fit its schema, repeats a key, refers to a record that is not
// there, or is in an impossible state. Errors: kDamaged when there is one.
Task<Result<void>> image_check(Viewer& viewer);

}  // namespace varve
