// The outcomes of one crash that are tried. An outcome says what becomes of each unsynced write and
// name.
#pragma once

#include <vector>

#include "tests/support/sim/sim_crash.h"

namespace varve {

struct CrashOutcomeBounds {
  // With more unsynced units than this: prefixes, each single one lost, each single one kept.
  std::size_t all_subsets_up_to = 8;
  std::uint32_t tears_per_unit_max = 64;  // spread evenly over the write
  std::uint32_t random_outcomes = 100;    // above all_subsets_up_to; a quarter of them at or below
};

// Every tear is tried in both directions (only the first sectors survive; only they are lost) with
// all other units kept.
std::vector<CrashOutcome> crash_outcomes(const std::vector<UnsyncedUnit>& units,
                                         const CrashOutcomeBounds& bounds, Random& random);

}  // namespace varve
