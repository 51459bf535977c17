// The rules that hold in a simulated cluster at every moment; docs/internals/protocol.md has the
// invariants by number.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/simulation/cluster/cluster_damage.h"
#include "tests/simulation/cluster/cluster_machines.h"

namespace varve {

class ClusterChecks {
 public:
  ClusterChecks(ClusterRecord& record, ClusterMachines& machines, const ClusterDamage& damage)
      : record_(record), machines_(machines), damage_(damage) {}

  void check_rms();
  void check_stranger();
  void check_node(ClusterNode& node);
  // Checks each node whose tail has become unknown or certain. True: a tail is unknown now.
  bool watch_tails();

 private:
  void note_counted();
  void check_rm(RmMachine& rm);
  void check_new_reign(const std::string& rm, const QuorumWriter& writer);
  void check_committed(const std::string& rm, const QuorumWriter& writer);
  // Counts the voters that certainly lack something: they run, and their disks lost nothing.
  std::size_t voters_without(const Configuration& configuration,
                             const std::function<bool(JournalCopy&)>& has) const;

  ClusterRecord& record_;
  ClusterMachines& machines_;
  const ClusterDamage& damage_;
  std::map<Epoch, LogPosition> begun_;   // what each writer took for committed when it began
  std::set<std::string> unknown_tails_;  // nodes that do not know where their log ends
};

}  // namespace varve
