// Merges the log into images: decides when, saves the frozen state, publishes it, and purges the
// log behind the oldest image kept. It never stops the log: appends go on while the image is
// written, and a failed checkpoint is counted and tried again. A checkpoint is due by the policy,
// or when the journal is full and an image would free a part of its log.
//
// Owns:      nothing on disk; the counters and the one checkpoint under way.
// Threads:   the event loop's.
// Durable:   when run() resolves with a txid, that image is published (see ImageDirectory::save),
//            here or elsewhere; older images beyond the policy are gone, and the log behind the
//            oldest one kept is purged, as far as the backups have it. The rest follows later.
// Errors:    run() resolves with the error of the image; a failure to purge is logged and tried
//            again with the next checkpoint.
// Invariant: the log above the oldest image kept is never purged.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/recurring_failure.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "checkpointer/checkpoint_policy.h"
#include "journal/journal.h"
#include "journal/open/host_images.h"
#include "journal/purge_gate.h"
#include "varve/image.h"

namespace varve {

// The state at the end of a frame, frozen.
struct FrozenState {
  ImagePoint point;
  std::function<void(ImageSink&)> declare;
};

struct CheckpointerStatus {
  bool running = false;
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::string last_error;  // empty after a success
  TxId last_txid;
  std::uint64_t last_bytes = 0;
  std::chrono::nanoseconds last_duration{0};
  SinceCheckpoint since;
};

// The policy, or the journal's own need, begins checkpoints that nobody has called for.
bool checkpoints_by_itself(const CheckpointPolicy& policy, const Journal* journal);

class Checkpointer {
 public:
  // `freeze` gives the state at the end of a frame, at once or when the one being applied is done,
  // or says why there is none to be saved. `changed_at`: an image of this txid or a later one has
  // the present state. `elsewhere`: lets somebody else make and keep the image; when that fails it
  // is made here. Empty: there is nobody.
  Checkpointer(Seams seams, HostImages& images, Journal& journal, CheckpointPolicy policy,
               std::size_t chunk_bytes, std::function<kj::Promise<Result<FrozenState>>()> freeze,
               std::function<TxId()> changed_at,
               std::function<kj::Promise<Result<SavedImage>>()> elsewhere = {});
  KJ_DISALLOW_COPY(Checkpointer);

  // From now on each purge stops where `gate` says, and continues when the backups have caught up.
  void wait_for_backups(kj::Own<PurgeGate> gate);
  // See PurgeGate::problem().
  std::string backup_problem() const { return gate_.get() == nullptr ? "" : gate_->problem(); }

  // The newest image, and what was applied behind it.
  void start_from(TxId image, SinceCheckpoint since);

  // Tells of one more applied frame; begins a checkpoint when one is due.
  void applied(std::uint64_t transactions, std::uint64_t bytes);

  enum class Purpose : std::uint8_t {
    kRoutine,
    // On a full journal the image may use the reserve. Then only that image is kept, and no log
    // below it. A routine one does so only if the images are short of space too (protocol R97).
    kAsked,
    kDelivered,  // the same, and it fails unless a node or the store has the image
    kForRoom,    // as kAsked, but the checkpointer has begun it because the journal is full
  };
  // A checkpoint now. Joins one that runs.
  kj::Promise<Result<TxId>> run(Purpose purpose = Purpose::kRoutine);
  // A new one for kDelivered, behind the one that runs. So its image has all that is applied now.
  Task<Result<TxId>> run_next();

  // Waits for the one that runs; none begins by itself any more.
  kj::Promise<void> stop();

  CheckpointerStatus status() const;
  // After a failure.
  bool is_backing_off() const { return seams_.clock.now() < not_before_; }
  Pace pace() const;
  // It also fails while the image has not reached the journal, and while nothing can be purged.
  BackgroundWork background() const;

 private:
  // A purge for which a backup lacked transactions.
  struct DelayedPurge {
    CheckpointPolicy policy;
    TxId due;
    TxId allowed;
  };

  Task<Result<TxId>> checkpoint(Purpose purpose);
  Task<Result<TxId>> save_and_purge();
  Task<void> keep_only(TxId image);
  Task<void> purge(const CheckpointPolicy& policy);
  Task<Result<void>> try_to_purge(CheckpointPolicy policy);
  Task<TxId> limit_for_backups(CheckpointPolicy policy, TxId due);
  Task<void> let_backups_copy_full_log();
  Task<void> resume_delayed_purges();
  Task<Result<SavedImage>> make_image();
  Task<Result<SavedImage>> save();
  Task<void> note_images_elsewhere();
  std::set<TxId> newest_images(std::size_t count) const;
  Task<void> watch_time();
  void free_full_log();
  TxId end_of_finished_segments() const;
  bool is_due();
  bool seems_saved() const;
  void begin();
  void record(const Result<TxId>& result, std::chrono::nanoseconds began);

  Seams seams_;
  HostImages& images_;
  Journal& journal_;
  const CheckpointPolicy policy_;
  const CheckpointPolicy policy_when_full_;
  const std::size_t chunk_bytes_;
  const std::function<kj::Promise<Result<FrozenState>>()> freeze_;
  const std::function<TxId()> changed_at_;
  const std::function<kj::Promise<Result<SavedImage>>()> elsewhere_;

  std::set<TxId> images_elsewhere_;  // the newest ones
  TxId just_made_;                   // by the running checkpoint, which has read it back
  CheckpointerStatus status_;
  SinceCheckpoint frozen_at_;      // status_.since when the running one froze the state
  std::uint64_t image_bytes_ = 0;  // that the log shall outgrow
  std::uint64_t applied_bytes_ = 0;
  std::chrono::nanoseconds last_success_;
  std::chrono::nanoseconds not_before_{0};  // back-off after a failure
  std::uint64_t failures_in_a_row_ = 0;
  std::chrono::nanoseconds began_{0};  // the running one
  kj::Own<PurgeGate> gate_;            // null: no purge waits
  std::optional<DelayedPurge> delayed_;
  Turns resumed_;  // taken while a delayed purge runs; a checkpoint waits for that purge
  unsigned full_looks_ = 0;            // in a row, that have found the journal full
  // The log and the state of the last checkpoint that has done all it could for a full journal.
  TxId tried_segments_end_;
  TxId tried_change_;
  bool must_retry_ = false;  // a checkpoint for room has failed, and none has succeeded since
  RecurringFailure saving_;
  RecurringFailure delegating_;
  RecurringFailure purging_;
  bool stopped_ = false;
  int waiting_ = 0;  // in run_next()
  kj::Maybe<kj::ForkedPromise<std::shared_ptr<Result<TxId>>>> running_;
  kj::Promise<void> cleared_ = nullptr;
  kj::Promise<void> watch_ = nullptr;
  Tasks resuming_;
};

}  // namespace varve
