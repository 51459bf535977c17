// Finds stores on which two writers could both succeed (rule S1).
#pragma once

#include "base/task.h"
#include "store/store.h"

namespace varve {

// Creates probe/<random> twice, reads it, and removes it. kRefused: the store took both, or
// returned other bytes. Other errors are the store's; after kIo the caller may probe again.
Task<Result<void>> probe_store(AsyncStore& store, Random& random);

}  // namespace varve
