// Upgrades the log to the leader's program, once each replica that was seen within the last day can
// read the upgraded log. There are two kinds of upgrade. A new schema becomes active automatically,
// in a new segment (protocol R83). A new program version becomes active only when an operator calls
// finalize(), which commits a ProgramVersion record and makes an image before and after that record
// (R85). A log without transactions gets the newest version at once.
//
// Threads:   the event loop's.
// Errors:    kRefused names the replicas or nodes that could not read the upgraded log. The
//            earlier steps of the same finalize() stay in effect.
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
#include "journal/journal.h"
#include "journal/wire/wire.h"
#include "library/state/program/program_state.h"
#include "library/state/submit/submit_queue.h"

namespace varve {

struct KnownReplicas {
  std::vector<wire::ReplicaInfo> there;  // the live replicas, except this one
  std::vector<wire::ReplicaInfo> away;   // not live now, but seen within the last day
};
// nullopt: too few reports have arrived to tell which replicas exist.
using ReplicasOfLastDay = std::function<std::optional<KnownReplicas>()>;

wire::ProgramInfo info_of(const ProgramState& program);
Status::Program status_of(const ProgramState& program);

class ProgramUpgrade {
 public:
  // The operations that ProgramUpgrade needs from the leader.
  class Log {
   public:
    virtual JournalWriter& writer() = 0;
    // Resolves when the record is committed and applied.
    virtual Task<Result<TxId>> apply_record(FrameKind kind, std::string body) = 0;
    // Commits the log's first record of checksums, unless the log already has such a record. Varve
    // 0.8.0 wrote no such record, so the record also marks the place from which the maps stop
    // giving the results of that release (R151).
    virtual Task<Result<void>> begin_new_rules() = 0;
    // Makes an image of all that is applied now. Resolves when a node or the store has the image.
    virtual kj::Promise<Result<TxId>> checkpoint_now() = 0;
    // As checkpoint_now(), unless an image of the active version exists already. Returns txid 0 in
    // that case.
    virtual Task<Result<TxId>> see_to_image_of_version() = 0;

   protected:
    ~Log() = default;
  };

  // The referenced objects must outlive this one.
  ProgramUpgrade(Seams seams, ProgramState& program, SubmitQueue& queue, Log& log,
                 ReplicasOfLastDay replicas)
      : seams_(seams),
        program_(program),
        queue_(queue),
        log_(log),
        replicas_(std::move(replicas)) {}

  // The schema for the first segment of this writer's term.
  SchemaInfo schema_to_claim() const;
  // True if a checkpoint mark should tell the replicas to clear the residue, which is the bytes
  // that a union keeps of its former field. The result is true if the leader's own state already
  // clears the residue, and all live replicas are able to clear it (protocol R100).
  bool marks_clear_residue() const;
  // Call when the state has reached the end of the log, and before the first submission. `level` is
  // the feature version of the journal's configuration.
  Task<Result<void>> begin(std::uint32_t level);
  // Activates this program's version and schema, and this release's feature version. Returns a
  // description of what was done, for people, or an empty text if all was active already. With
  // `force`, unreachable replicas and nodes are ignored. A second call completes the work of an
  // interrupted one.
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
  Task<Result<std::string>> finalize_program(bool force);
  Task<Result<void>> log_level();
  Task<Result<std::string>> raise_level(bool force);
  Task<Result<void>> begin_new_log();
  Task<Result<TxId>> raise_version(bool force);

  Seams seams_;
  ProgramState& program_;  // what the log says about the program and its schema
  SubmitQueue& queue_;
  Log& log_;
  const ReplicasOfLastDay replicas_;  // gives the replicas that must be able to follow
  // The feature version that the journal's configuration permits.
  std::uint32_t level_ = 0;
  Turns turns_;  // lets one finalize() run at a time
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
