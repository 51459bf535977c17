// The active replica puts its own program in force when no other replica is left behind: the schema
// by itself (protocol R83), and a newer version when an operator finalizes it (R85).
//
// Threads:   the event loop's.
// Errors:    kRefused names those who could not follow; nothing has changed then.
// Invariant: a submission fits the schema of the segment that it goes into.
#pragma once

#include <kj/async.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "ha/state/program_state.h"
#include "ha/state/submit_queue.h"
#include "journal/journal.h"
#include "journal/wire/wire.h"

namespace varve {

struct KnownReplicas {
  std::vector<wire::ReplicaInfo> there;  // without this one
  std::vector<wire::ReplicaInfo> away;   // within the last day
};
// nullopt: too little was heard yet.
using ReplicasOfLastDay = std::function<std::optional<KnownReplicas>()>;

wire::ProgramInfo info_of(const ProgramState& program);
Status::Program status_of(const ProgramState& program);

class ProgramUpgrade {
 public:
  // What it needs of the leader.
  class Log {
   public:
    virtual JournalWriter& writer() = 0;
    // Resolves when the record is committed and applied.
    virtual Task<Result<TxId>> apply_record(FrameKind kind, std::string body) = 0;
    // An image with all that is applied now. A node or the store has it.
    virtual kj::Promise<Result<TxId>> checkpoint_now() = 0;
    // The same for an image of the version in force, unless there is one. Txid 0: there was.
    virtual Task<Result<TxId>> see_to_image_of_version() = 0;

   protected:
    ~Log() = default;
  };

  // The references outlive it.
  ProgramUpgrade(Seams seams, ProgramState& program, SubmitQueue& queue, Log& log,
                 ReplicasOfLastDay replicas)
      : seams_(seams),
        program_(program),
        queue_(queue),
        log_(log),
        replicas_(std::move(replicas)) {}

  // For the writer's first segment.
  SchemaInfo schema_to_claim() const;
  // For each checkpoint mark (protocol R100).
  bool marks_clear_residue() const;
  // When the state is at the end of the log, and before the first submission.
  Task<Result<void>> begin();
  // Says what it has done, for people; empty: all was in force already. `force`: replicas and nodes
  // that are away do not count. A second call does what an interrupted one has left.
  Task<Result<std::string>> finalize(bool force);

 private:
  Result<void> check_all_can_follow(bool force) const;
  bool may_put_schema_in_force() const;
  void put_schema_in_force();
  bool all_can_clear_residue(bool force) const;
  Task<Result<void>> clear_residue(bool force);
  Task<void> await_the_others();
  Task<void> hear_of_the_others();
  Task<Result<std::string>> finish_version_in_force();
  Task<Result<void>> begin_new_log();
  Task<Result<TxId>> raise_version(bool force);

  Seams seams_;
  ProgramState& program_;
  SubmitQueue& queue_;
  Log& log_;
  const ReplicasOfLastDay replicas_;
  Turns turns_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
