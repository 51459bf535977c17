// A simulated cluster: its machines, what is known of them, and time, which passes for all at once.
// Everything that happens to it is a function that takes it: cluster_work, reign_changes,
// member_changes, machine_faults, disk_faults, disk_damage and network_faults have them.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <chrono>
#include <string>

#include "tests/simulation/cluster/cluster_checks.h"
#include "tests/simulation/cluster/cluster_damage.h"
#include "tests/simulation/cluster/cluster_machines.h"
#include "tests/simulation/cluster/cluster_members.h"
#include "tests/simulation/cluster/cluster_record.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

struct ClusterLife {
  ClusterLife(SimWorld& simulated_world, SimRandom& seed_random, const ClusterOptions& options,
              ClusterReport& report)
      : world(simulated_world),
        random(seed_random),
        record(world, options, report),
        machines(world, random, options, record),
        members(machines),
        damage(random, record, machines, members),
        checks(record, machines, damage) {}
  KJ_DISALLOW_COPY(ClusterLife);

  // Processes that are due return, and all rules are checked, each quarter of a second.
  void pass(std::chrono::nanoseconds time);
  void check();

  void trace(const std::string& line) { record.trace(line); }
  std::uint64_t& count(const std::string& what) { return record.count(what); }
  template <typename Text>
  void demand(unsigned invariant, bool holds, Text&& text) {
    record.history().demand(invariant, holds, text);
  }

  SimWorld& world;
  SimRandom& random;
  ClusterRecord record;
  ClusterMachines machines;
  ClusterMembers members;
  ClusterDamage damage;
  ClusterChecks checks;
};

}  // namespace varve
