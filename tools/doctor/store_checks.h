// What `varve doctor` finds out about a passive store.
#pragma once

#include "base/task.h"
#include "store/store.h"
#include "tools/doctor/findings.h"

namespace varve {

// Writes only to the folder "probe".
Task<void> check_passive_store(Seams seams, StoreAddress address, Diagnosis& diagnosis);

}  // namespace varve
