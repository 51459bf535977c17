// `varve image get KEY`: prints one record.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// `key`: "SECTION/KEY", or YARN's name of an application or attempt. Where no rule names a key, the
// first field is the key. Errors: kNotFound.
Task<Result<void>> image_get(Viewer& viewer, std::string key);

}  // namespace varve
