// Short turns of load on command. Another program lets several systems take turns, so that all of
// them meet the same moods of the machine (bench/turns.py).
#pragma once

#include "bench/load/load.h"

namespace varve {

// For each line "IN_FLIGHT SECONDS" of the standard input it runs a closed loop, and prints one
// JSON line when nothing is under way any more. Returns at the end of the input.
Result<void> take_load_turns(Engine& engine, const TransactionSource& source);

}  // namespace varve
