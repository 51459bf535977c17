// Reads what a stopped resource manager has left on its disk, every frame of the log and every
// record of every image, and compares it with its last state.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "tests/crash/digest_ledger.h"
#include "varve/engine.h"

namespace varve {

// Says what is wrong; empty: nothing. `rotten` has the images that are known to be damaged.
Task<std::string> audit(Seams seams, const Options& options,
                        const std::vector<DigestLedger::Entry>& state,
                        const std::set<TxId>& rotten);

}  // namespace varve
