// The simulation of replicas, as a fault that has a file of its own sees it.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <string>

#include "tests/journal/sim_cluster.h"
#include "tests/simulation/replicas/numbered_caller.h"
#include "tests/simulation/replicas/replica_checks.h"
#include "tests/simulation/replicas/replica_life.h"

namespace varve {

struct ReplicaStage {
  SimWorld& world() const { return cluster.world(); }
  SimRandom& random() const { return cluster.world().random(); }
  ReplicaLife& any() const { return lives[random().below(lives.size())]; }

  // Lets time pass until `is_done` says so. After half a minute the rule is broken: `or_else`.
  void await(const std::string& or_else, const std::function<bool()>& is_done) const;
  // Submits to the replica that leads, again and again, until one has applied it. Returns its text.
  std::string commit_one(const std::string& when) const;

  SimCluster& cluster;
  ThreeLives& lives;
  ReplicaChecks& checks;
  std::array<NumberedCaller, 2>& callers;

  std::function<void(const std::string& line)> say;
  std::function<void(const std::string& what)> count;
  std::function<void(std::chrono::nanoseconds)> pass;  // and checks the rules
  std::function<ReplicaLife*()> leader;                // null: none leads
  std::function<void()> work;
  std::function<void()> checkpoint;
  std::function<void(ReplicaLife*)> kill;
  std::function<void(ReplicaLife&)> start;
  std::function<void()> make_all_well;  // ends all faults, and starts all processes
};

}  // namespace varve
