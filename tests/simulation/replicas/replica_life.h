// One replica of the simulation, and what was done to it.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "base/tasks.h"
#include "tests/ha/sim_replica.h"

namespace varve {

struct ReplicaLife {
  const std::string& name() const { return replica->election.name; }
  bool is_awake() const { return runs && !machine->clock().is_suspended(); }

  SimMachine* machine = nullptr;
  std::unique_ptr<SimReplica> replica;
  bool runs = false;
  bool wiped = false;    // it starts from nothing
  bool damaged = false;  // its state is wrong on purpose
  Tasks reads;           // they end with the process
};

using ThreeLives = std::array<ReplicaLife, 3>;

}  // namespace varve
