// Shows three resource managers that are a quorum of their own. The active one is killed, stopped
// or cut off again and again, and another one goes on.
#pragma once

#include "bench/demo/demo_options.h"
#include "varve/error.h"

namespace varve {

// Returns true when no transaction was lost and no state was wrong.
Result<bool> run_replica_demo(const DemoOptions& options);

// The same with two resource managers and an arbiter.
Result<bool> run_pair_demo(const DemoOptions& options);

// The same with two resource managers on the store of DemoOptions::journal.
Result<bool> run_store_demo(const DemoOptions& options);

}  // namespace varve
