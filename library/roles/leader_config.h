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
  // full. The default turns this off, which suits a local disk: there is no network delay to hide.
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
  // True if a journal node runs in this process. The process then stays up when apply() fails
  // during the start. An exit would stop the node too, and an operator needs that node to commit a
  // skip record (R87).
  bool has_node_beside = false;
  // True if the journal is a local directory that only one process can lock, as with file://.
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
  // Returns how long the calls of clients are waiting at this replica and at the standbys, and how
  // many calls were turned away. A client renews its lease with such a call. So the leader extends
  // the clients' leases while overload delays the calls (R107).
  virtual CallLoad call_load() const = 0;
  // Describes why calls have recently waited at this replica. The text is for the status.
  virtual std::string wait_cause() const = 0;
  // Called when the leader begins its campaign. Fills in the fields of `claim` that only the
  // replica knows. Returns a handle, which may be null. The replica counts as a candidate until the
  // leader drops that handle.
  virtual std::shared_ptr<const void> on_claim(WriterClaim& claim) = 0;

  // True if the program reads views of the state. The leader then calls publish_view() before it
  // calls completions, so that a submitter can read its own write (R160).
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
  // True: take over even while another writer is alive, and fence that writer.
  bool force = true;
  // True if the candidate is a stalled standby: it knows of committed transactions, and has applied
  // none for a while. It then applies those transactions before it fences the old leader (R90).
  bool catches_up_first = false;
  // Without `force`, the candidate gives up after this time without progress (R91); 0: never.
  std::chrono::nanoseconds stall_time{0};
  TxId last_mark;  // the last checkpoint mark of an earlier term; 0: none
  // Resolves when the journal has lost data that the next start needs. The function is empty for a
  // quorum, whose nodes watch their own files.
  std::function<kj::Promise<Error>(bool leads)> until_lost;
  std::shared_ptr<StateRescue> rescue;  // null: the state is not saved when the journal is lost
};

}  // namespace varve
