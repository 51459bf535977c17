// Prints the audit records that `varve recover` and `varve restore` have left in a directory.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

Task<void> print_recoveries(Viewer& viewer, std::string directory);

}  // namespace varve
