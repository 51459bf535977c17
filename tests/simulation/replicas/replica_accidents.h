// Draws the accidents of an operator's day between the other steps of a seed: disks that go back to
// a snapshot, files that vanish, and a name server that fails.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "tests/simulation/replicas/lost_history.h"
#include "tests/simulation/replicas/name_faults.h"
#include "tests/simulation/replicas/replica_stage.h"

namespace varve {

class ReplicaAccidents {
 public:
  // Precondition: no process runs yet.
  explicit ReplicaAccidents(ReplicaStage stage) : stage_(std::move(stage)), names_(stage_) {}
  ~ReplicaAccidents() noexcept {}
  KJ_DISALLOW_COPY(ReplicaAccidents);

  void step();
  NameFaults& names() { return names_; }

 private:
  const ReplicaStage stage_;
  NameFaults names_;
  std::optional<LostHistory> history_;
  std::uint64_t steps_until_going_back_ = 0;
};

}  // namespace varve
