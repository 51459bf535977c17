// What a Leader is told: the settings of its process, and what its owner knows at the start of a
// term.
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

// The same for each term of a process.
struct LeaderConfig {
  std::string writer_name;
  std::string host;
  std::string replica_name;  // by which the other replicas know this one
  CheckpointPolicy checkpoint;
  std::size_t image_chunk_bytes = 1U << 20;
  // A frame of at least this many bytes is sent while others are in flight, also when it is not
  // full. The default suits a local disk, where a round trip costs nothing.
  std::uint64_t ahead_bytes = UINT64_MAX;
  ApplyOptions apply;
  TxId skip;                       // Options::skip_transaction
  std::string unlogged_directory;  // for the image of a state that is not in the log
  ApplyNotesOptions notes;
  std::function<BackgroundWork()> backup;  // gives the backup's status; empty: there is no backup
  // Makes the gate for the purges of one term. The journal outlives the gate. May be empty.
  std::function<kj::Own<PurgeGate>(Seams, const Journal&)> purge_gate;
  // Hears each second how far a replica is with the load of its state. May be empty.
  std::function<void(const std::string& progress)> on_load;
  // The replica is an Engine. It leads for one term and never follows. It publishes no view, and
  // makes its images itself.
  bool is_engine = false;
  // A journal node would end with this process, so a poison transaction does not fail the start.
  bool has_node_beside = false;
  bool has_own_directory = false;  // see KindTraits
  HostMeter meter;                 // empty: the replica tells nothing of its health

  bool is_far_away() const { return ahead_bytes != UINT64_MAX; }
};

// What a Leader needs of the replica that it works for.
class LeaderOwner {
 public:
  // The other replicas that are alive, each with its last report.
  virtual std::vector<wire::ReplicaInfo> others() const = 0;
  // nullopt: too few nodes have answered yet.
  virtual std::optional<KnownReplicas> replicas_of_last_day() const = 0;
  // 0: the journal has no elections.
  virtual std::chrono::nanoseconds election_timeout() const = 0;
  // How long callers wait at all replicas, and where they wait at this replica (R107).
  virtual CallLoad call_load() const = 0;
  virtual std::string wait_cause() const = 0;
  // Completes the claim before the leader campaigns. See ReplicaLinks::stand().
  virtual std::shared_ptr<const void> on_claim(WriterClaim& claim) = 0;

  // As ApplyQueue::Listener's.
  virtual bool has_viewers() const { return false; }
  virtual void publish_view() {}

  // The leader of an Engine calls neither of these two, because an Engine compares no states.
  // Resolves when an image of the state may be made.
  virtual kj::Promise<Result<void>> confirm_state() = 0;
  // The leader has applied a checkpoint mark, and this is the state at that mark.
  virtual void on_mark(FrozenState&& state, HostImages& images) = 0;

 protected:
  ~LeaderOwner() = default;
};

// How one term begins.
struct TermStart {
  LeaderOwner* owner = nullptr;  // outlives the leader; never null at Leader::open()
  bool force = true;             // see WriterClaim
  // A stalled standby reads what is known to be committed before it fences anybody (R90).
  bool catches_up_first = false;
  // Without `force`, the candidate gives up after this time without progress (R91); 0: never.
  std::chrono::nanoseconds stall_time{0};
  TxId last_mark;                                            // of a checkpoint in an earlier term
  std::function<kj::Promise<Error>(bool leads)> until_lost;  // see OpenedJournal; may be empty
  std::shared_ptr<StateRescue> rescue;  // null: the state is not saved when the journal is lost
};

}  // namespace varve
