// What one run of the simulated cluster writes down: its trace, how often each thing happened, and
// the history that the whole cluster must agree on.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <cstddef>
#include <string>

#include "tests/simulation/cluster/cluster_history.h"
#include "tests/simulation/cluster/cluster_simulation.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class ClusterRecord {
 public:
  ClusterRecord(SimWorld& world, const ClusterOptions& options, ClusterReport& report)
      : world_(world), options_(options), report_(report) {}

  void trace(const std::string& line);
  // Shows what the product has logged since the last call. The trace's hash leaves it out.
  void trace_log();

  std::uint64_t& count(const std::string& what) { return report_.counts[what]; }
  ClusterReport& report() { return report_; }
  ClusterHistory& history() { return history_; }

 private:
  SimWorld& world_;
  const ClusterOptions& options_;
  ClusterReport& report_;
  ClusterHistory history_;
  std::size_t log_lines_shown_ = 0;
};

}  // namespace varve
