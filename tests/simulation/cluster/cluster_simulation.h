// One seed: five machines for journal nodes, of which three to five vote, and two resource managers
// that write and read. Both may believe that they are elected. The seed decides which machines,
// processes, disks, networks and clocks fail, and when members change. Then the faults end, and
// writing must go on by itself.
//
// Checked all the time: the invariants 1 to 4 and 7 of docs/internals/protocol.md. At the end: 5
// and 8 too.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "tests/simulation/fault_kinds.h"

namespace varve {

struct ClusterOptions {
  std::uint64_t seed = 1;
  unsigned steps = 60;
  bool sync_is_noop = false;
  std::function<void(std::string_view)> trace;
};

struct ClusterReport {
  std::uint64_t seed = 0;
  std::string failure;  // empty when no rule was broken
  std::uint64_t trace_hash = 0;
  std::chrono::nanoseconds virtual_time{0};
  std::map<std::string, std::uint64_t> counts;  // what happened, by name
  FaultCounts disk_faults;
};

ClusterReport simulate_cluster(const ClusterOptions& options);

}  // namespace varve
