// Planned faults of single disk operations. Each is counted when an operation meets it.
//
// Owns: the disk's observer.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "tests/simulation/fault_kinds.h"
#include "tests/support/sim/sim_disk.h"
#include "tests/support/sim/sim_random.h"

namespace varve {

class PlannedFaults {
 public:
  using Trace = std::function<void(std::string_view line)>;

  PlannedFaults(SimDisk& disk, FaultCounts& counts, Trace trace);
  ~PlannedFaults();
  PlannedFaults(const PlannedFaults&) = delete;

  // Plans one fault of a random kind for the operations to come.
  void plan(SimRandom& random);
  // Takes back all faults that no operation has met.
  void clear();

  std::uint64_t met() const { return met_; }
  // Of these, the faults that may end a reign.
  std::uint64_t met_grave() const { return met_grave_; }
  // Purged files that were made into prepared ones.
  std::uint64_t reused_files() const { return reused_files_; }
  // Of these, the files that kept their old sectors.
  std::uint64_t files_with_tables() const { return files_with_tables_; }

 private:
  void meet(std::uint64_t number, const SimOperation& operation);

  SimDisk& disk_;
  FaultCounts& counts_;
  Trace trace_;
  std::vector<std::pair<FaultKind, SimFault>> planned_;
  std::uint64_t met_ = 0;
  std::uint64_t met_grave_ = 0;
  std::uint64_t reused_files_ = 0;
  std::uint64_t files_with_tables_ = 0;
};

}  // namespace varve
