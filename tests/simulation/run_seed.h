// Runs one seed of a simulation in a world of its own. A broken rule, or an exception of KJ,
// becomes the report's `failure`.
#pragma once

#include <kj/exception.h>

#include <cstdint>

#include "tests/simulation/violation.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

template <typename Report, typename Live>
Report run_seed(std::uint64_t seed, Live&& live) {
  Report report;
  report.seed = seed;
  SimWorld world(seed);
  try {
    live(world, report);
  } catch (const Violation& violation) {
    report.failure = violation.text;
  } catch (const kj::Exception& exception) {
    report.failure = exception.getDescription().cStr();
  }
  report.trace_hash = world.trace().hash();
  report.virtual_time = world.clock().now();
  return report;
}

}  // namespace varve
