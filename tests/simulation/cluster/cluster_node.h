// One journal node of a simulated cluster: its machine, and the process on it while it runs.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/tasks.h"
#include "journal/node/journal_node.h"
#include "tests/simulation/cluster/cluster_history.h"
#include "tests/simulation/planned_faults.h"
#include "tests/simulation/rotten_sector.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

class ClusterNode {
 public:
  static constexpr const char* kDirectory = "/journal";
  static constexpr const char* kJournal = "rm";

  ClusterNode(SimWorld& world, std::string name, NodeOptions options, FaultCounts& faults,
              PlannedFaults::Trace trace);
  ~ClusterNode() noexcept {}

  const std::string& name() const { return name_; }
  std::string address() const { return name_ + ":8485"; }
  SimMachine& machine() { return machine_; }
  PlannedFaults& faults() { return faults_; }

  // --- The process ---
  // The process runs some time later, or start_error() says why it does not.
  void start();
  void kill();
  bool runs() const { return node_.get() != nullptr; }
  bool starting() const { return starting_; }
  const std::optional<Error>& start_error() const { return start_error_; }
  JournalNode& node() { return *node_; }
  // nullptr when the process does not run, or has no such journal.
  JournalCopy* copy() { return runs() ? node_->copy(kJournal) : nullptr; }

  // --- The power ---
  void lose_power();
  void lose_power_after(std::uint64_t operations) {
    machine_.disk().crash_before(machine_.disk().operations() + 1 + operations);
  }
  void power_on(Random& random);
  // The power failed at a disk operation, and clear_away() was not called yet.
  bool went_off() { return machine_.is_off() && (runs() || starting_); }
  void clear_away();

  // --- The disk ---
  bool has_journal();
  // The process runs, and its copy has no valid slot any more, so it has no vote.
  bool has_lost_slots() const;
  // Precondition: it had a journal.
  void wipe();
  bool disk_is_full() const { return disk_is_full_; }
  void set_disk_full(bool full);
  bool disk_is_read_only() const { return disk_is_read_only_; }
  void set_disk_read_only(bool read_only);
  SimDiskState snapshot() { return machine_.disk().snapshot(); }
  void restore(const SimDiskState& state);
  std::vector<std::string> files();

  // Ends all faults of its disk, its clock and its power.
  void mend_machine();

  // --- Its images ---
  // One stands on the disk, of a txid that is not below this one.
  bool has_image_from(TxId least);
  // A bit rots in one of them. False: there is none.
  bool rot_image(Random& random);

  // Checks that nothing durable has gone back, and that the copy agrees with the history.
  // `impaired`: something has rotted on its disk, and it has not been whole since.
  void check(ClusterHistory& history, bool impaired);

  // Adds what all processes on this machine have counted.
  void collect(std::map<std::string, std::uint64_t>& counts);

  std::chrono::nanoseconds down_until{0};

 private:
  Task<void> do_start();

  SimWorld& world_;
  std::string name_;
  SimMachine& machine_;
  NodeOptions options_;
  PlannedFaults faults_;
  kj::Own<JournalNode> node_;
  bool starting_ = false;
  bool disk_is_full_ = false;
  bool disk_is_read_only_ = false;
  bool was_damaged_ = false;  // ever, by rot or by an error of its disk
  std::optional<Error> start_error_;
  // What a disk has shown as durable.
  struct Shown {
    Epoch promised;
    LogPosition end;
  };
  void check_shown(const LocalLog& log, ClusterHistory& history, bool impaired);
  void check_images(const LocalLog& log, ClusterHistory& history);
  std::vector<std::string> images();

  std::map<Uuid, Shown> shown_;               // by disk
  std::optional<RottenSector> rotten_image_;  // until good images are back
  CopyCounts counted_;                        // by earlier processes
  Tasks tasks_;
};

}  // namespace varve
