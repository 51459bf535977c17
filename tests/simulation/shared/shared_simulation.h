// One seed: three processes on one shared disk. Writers are deposed while they write, processes are
// killed with writes under way, others stand still, the file server loses its power, and disks fail
// or are full. Then the faults end. One process must become the writer, and nothing may be missing.
//
// Checked all the time: the invariants 1 to 4 of docs/internals/protocol.md, and 5 for the log. Two
// writers never hold at once, and no end of the log is stale. Each fourth seed goes on with whole
// replicas, which elect by themselves and share their images (tests/ha/note_replicas.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "tests/simulation/shared/shared_process.h"

namespace varve {

struct SharedSimulationOptions {
  std::uint64_t seed = 1;
  unsigned steps = 200;
  bool sync_is_noop = false;
  std::function<void(std::string_view)> trace;
};

struct SharedSimulationReport {
  std::uint64_t seed = 0;
  std::string failure;  // empty when no rule was broken
  std::uint64_t trace_hash = 0;
  std::chrono::nanoseconds virtual_time{0};
  SharedCounts counts;
  std::uint64_t kills = 0;
  std::uint64_t pauses = 0;
  std::uint64_t power_losses = 0;
  std::uint64_t disk_faults = 0;  // planned
  std::uint64_t full_disks = 0;
  std::uint64_t late_operations = 0;  // took effect after the death of their process
  std::uint64_t audits = 0;           // times that an outsider has read the whole log
  std::uint64_t latest_reads = 0;

  void add(const SharedSimulationReport& other);
  std::string text() const;
};

SharedSimulationReport simulate_shared(const SharedSimulationOptions& options);

}  // namespace varve
