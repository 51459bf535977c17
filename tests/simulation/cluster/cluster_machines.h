// The machines of a simulated cluster and the processes on them: journal nodes, resource managers,
// and one journal node of another cluster.
//
// Owns:   the processes. They end before anything that they refer to.
// Errors: a journal that cannot be formatted is thrown as a Violation.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/cluster/cluster_node.h"
#include "tests/simulation/cluster/cluster_record.h"
#include "tests/simulation/cluster/cluster_rm.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

// A resource manager's machine, and the process on it while it runs.
struct RmMachine {
  std::string name;
  kj::Own<ClusterRm> process;  // nullptr: it does not run
  std::chrono::nanoseconds down_until{0};

  bool runs() const { return process.get() != nullptr; }
  bool reigns() const { return runs() && process->reigns(); }
};

class ClusterMachines {
 public:
  static constexpr unsigned kNodes = 5;
  static constexpr unsigned kRms = 2;

  ClusterMachines(SimWorld& world, SimRandom& random, const ClusterOptions& options,
                  ClusterRecord& record);
  ~ClusterMachines() noexcept;
  KJ_DISALLOW_COPY(ClusterMachines);

  // Starts all nodes, formats the journal on the first voters, and starts the resource managers.
  void found();
  std::vector<std::string> first_voters() const;  // names of nodes

  const std::vector<std::unique_ptr<ClusterNode>>& nodes() const { return nodes_; }
  std::vector<RmMachine>& rms() { return rms_; }
  // Its journal has the same name, and some old address leads to it.
  ClusterNode& stranger() { return *stranger_; }
  ClusterNode& random_node() { return *nodes_[random_.below(nodes_.size())]; }
  RmMachine& random_rm() { return rms_[random_.below(rms_.size())]; }
  RmMachine& other_than(const RmMachine& rm) { return rms_[&rm == rms_.data() ? 1 : 0]; }
  // The writer; nullptr: there is none. Of two that believe to be it, the one of the higher epoch.
  ClusterRm* reigning();
  const QuorumOptions& quorum_options() const { return quorum_options_; }

  // Of a node that has just died: it returns after a random time.
  void restart_later(ClusterNode& node);
  // Starts each process whose time has come, and lets one stand when nobody else does.
  void revive();
  // Heals the network, the disks and the clocks. From now on what died returns quickly.
  void mend_everything();

  // Ends all processes and adds up what they counted.
  void collect_counts();

 private:
  void start(RmMachine& rm);
  void format_journal(std::vector<std::string> addresses);
  std::vector<std::string> first_addresses() const;
  void revive_nodes();

  SimWorld& world_;
  SimRandom& random_;
  ClusterRecord& record_;
  const unsigned first_voters_;
  const QuorumOptions quorum_options_;
  ClusterRmCounts rm_counts_;
  std::vector<std::unique_ptr<ClusterNode>> nodes_;
  std::unique_ptr<ClusterNode> stranger_;
  std::vector<RmMachine> rms_;
  bool faults_over_ = false;
};

}  // namespace varve
