// The memory of timers and the time of indexes, in an Engine on a local journal.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

// Makes `thousands` of items in the empty `directory`, and prints their cost as JSON.
// `what` is "records" or "leases" for the memory, and "jobs" or "indexed-jobs" for the times.
Result<void> print_state_costs(const std::string& what, unsigned thousands,
                               const std::string& directory);

}  // namespace varve
