// The inputs of a Leader: the settings of its process, the interface to the replica that owns the
// leader, and the facts with which a term begins.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpointer/checkpointer.h"
#include "journal/journal.h"
#include "library/roles/health_watch.h"
#include "library/roles/program_upgrade.h"
#include "library/state/apply/apply_queue.h"
#include "library/state/apply/live_state.h"
#include "library/state/state_rescue.h"
#include "library/timers/lease_clock.h"

namespace varve {

// The settings that are the same for each term of a process.
struct LeaderConfig {
  std::string writer_name;   // the name that the log records for each term
  std::string host;          // the machine's name, which the log records too
  std::string replica_name;  // the name by which the other replicas know this replica
  CheckpointPolicy checkpoint;
  std::size_t image_chunk_bytes = 1U << 20;
  // A frame of at least this many bytes is sent while others are in flight, also when it is not
  // full. The default suits a local disk, where a round trip costs nothing.
  std::uint64_t ahead_bytes = UINT64_MAX;
  ApplyOptions apply;
  TxId skip;  // Options::skip_transaction; 0: skip nothing
  // Where the replica saves a state that holds transactions which the log lacks.
  std::string unlogged_directory;
  ApplyNotesOptions notes;                 // where the process notes a crash in apply()
  std::function<BackgroundWork()> backup;  // gives the backup's status; empty: there is no backup
  // Makes the gate that holds back one term's purges until the backups have copied the log. The
  // journal outlives the gate. The function may be empty.
  std::function<kj::Own<PurgeGate>(Seams, const Journal&)> purge_gate;
  // Called each second with the progress of a replica that loads its state. The function may be
  // empty.
  std::function<void(const std::string& progress)> on_load;
  // True if the replica is an Engine. An Engine leads for one term and never follows. It publishes
  // no view, and makes its images itself.
  bool is_engine = false;
  // True if a journal node runs in this process. A transaction at which apply() fails then does not
  // fail the start, because the node would end with the process.
  bool has_node_beside = false;
  // The journal is in this process's directory; see KindTraits.
  bool has_own_directory = false;
  HostMeter meter;  // empty: the replica reports no disks and no memory

  // True if the journal is reached over a network.
  bool is_far_away() const { return ahead_bytes != UINT64_MAX; }
};

// What a Leader needs of the replica that it works for.
class LeaderOwner {
 public:
  // The other replicas that are alive, each with its last report.
  virtual std::vector<wire::ReplicaInfo> others() const = 0;
  // Returns the replicas that were seen within the last day, or nullopt if too few nodes have
  // answered yet.
  virtual std::optional<KnownReplicas> replicas_of_last_day() const = 0;
  // Returns 0 if the journal has no elections.
  virtual std::chrono::nanoseconds election_timeout() const = 0;
  // The leader extends the leases of its clients while an overloaded replica delays their renewals
  // (R107). call_load() returns those delays, as the replicas have reported them. wait_cause()
  // describes the cause of the delay at this replica, for the status.
  virtual CallLoad call_load() const = 0;
  virtual std::string wait_cause() const = 0;
  // Adds the replica's own fields to `claim` before the leader campaigns. The leader keeps the
  // result during the campaign; see ReplicaLinks::stand().
  virtual std::shared_ptr<const void> on_claim(WriterClaim& claim) = 0;

  // The leader passes these two calls of ApplyQueue::Listener on unchanged.
  virtual bool has_viewers() const { return false; }
  virtual void publish_view() {}

  // Resolves when the state has passed its comparison with the other replicas, so that an image may
  // be made. The leader of an Engine calls neither this function nor on_mark(), because an Engine
  // compares no states.
  virtual kj::Promise<Result<void>> confirm_state() = 0;
  // Called when the leader has applied a checkpoint mark. `state` is the state at that mark.
  virtual void on_mark(FrozenState&& state, HostImages& images) = 0;

 protected:
  ~LeaderOwner() = default;
};

// The facts with which one term begins.
struct TermStart {
  LeaderOwner* owner = nullptr;  // outlives the leader; never null at Leader::open()
  bool force = true;             // fence a live writer too; see WriterClaim
  // True for a stalled standby. That standby first applies all that is known to be committed, and
  // only then fences the old leader (R90).
  bool catches_up_first = false;
  // Without `force`, the candidate gives up after this time without progress (R91); 0: never.
  std::chrono::nanoseconds stall_time{0};
  TxId last_mark;  // the last checkpoint mark of an earlier term; 0: none
  // Resolves when the journal's files are lost; see OpenedJournal. The function may be empty.
  std::function<kj::Promise<Error>(bool leads)> until_lost;
  std::shared_ptr<StateRescue> rescue;  // null: the state is not saved when the journal is lost
};

}  // namespace varve
