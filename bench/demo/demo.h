// Shows Varve's main job: a resource manager is killed again and again. After each restart
// its state is compared with the transactions that were acknowledged before. Their number is
// recorded outside of the killed process.
#pragma once

#include "bench/demo/demo_options.h"
#include "varve/error.h"

namespace varve {

// Returns true when no transaction was lost and no state was wrong.
Result<bool> run_demo(const DemoOptions& options);

}  // namespace varve
