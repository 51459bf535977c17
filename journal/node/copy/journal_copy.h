// One copy of a journal on one journal node: a log, and the protocol's rules about its changes
// (protocol R1 to R7, R15 to R21).
//
// Owns:      the log, the images beside it, and the appends that wait for the log.
// Threads:   the event loop's.
// Durable:   everything that promise(), append(), restart() and settle() have answered.
// Errors:    while a failed log is opened again, everything is refused with the reason.
// Invariant: from the moment an epoch is taken up, nothing of an older epoch is stored or answered
//            as stored. Committed rises only as far as an append proved equal to its writer's log.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/log/local_log.h"
#include "journal/journal_identity.h"
#include "journal/node/copy/append_queue.h"
#include "journal/node/copy/append_request.h"
#include "journal/node/copy/copy_activity.h"
#include "journal/node/copy/copy_damage.h"
#include "journal/node/copy/copy_images.h"
#include "journal/node/copy/copy_membership.h"
#include "journal/node/copy/copy_options.h"
#include "journal/node/copy/fence.h"
#include "journal/node/copy/node_status.h"
#include "journal/node/copy/recent_frames.h"
#include "journal/node/copy/reopening_log.h"
#include "journal/node/copy/restored_files.h"
#include "journal/node/copy/segment_intake.h"
#include "journal/segment_schema.h"
#include "journal/wire/wire.h"

namespace varve {

class JournalCopy {
 public:
  using PromiseAnswer = std::variant<wire::CopyState, wire::Refusal>;

  static Task<Result<kj::Own<JournalCopy>>> open(Seams seams, CopyOptions options);
  JournalCopy(Seams seams, CopyOptions options, kj::Own<LocalLog> log);
  ~JournalCopy() noexcept(false);
  KJ_DISALLOW_COPY(JournalCopy);

  const std::string& name() const { return options_.name; }
  const std::string& directory() const { return options_.directory; }
  Uuid namespace_id() const { return log_->namespace_id(); }
  std::uint64_t lineage() const { return log_->lineage(); }
  JournalIdentity identity() const { return {name(), namespace_id(), lineage()}; }
  // Where the copy stands, as writers are told.
  wire::CopyState state() const;
  // The same for candidates. Restored files that are behind another member answer as a copy with a
  // hole below that member's end: the end counts, and nobody continues this log (protocol R143).
  wire::CopyState vote() const;
  // The highest epoch taken up. It may not be durable yet.
  Epoch fence() const { return fence_.epoch(); }
  // Why this writer may not change the copy, whatever state the log is in; nullopt: it may.
  std::optional<Error> objection(Epoch epoch, Uuid writer) const {
    return fence_.objection(epoch, writer);
  }
  bool removed() const { return membership_.removed(); }
  // What a removed copy answers to those that want its frames.
  Error removal() const;
  // Why nothing can be asked of the copy now; nullopt: it is well.
  const std::optional<Error>& failure() const {
    return log_.failure() ? log_.failure() : restored_.wait();
  }

  // From now on the copy makes no disk call on the event loop, since others need the loop too.
  void share_loop() { options_.inline_bytes_max = 0; }

  // Protocol R1, R9, R10. The state is as of the moment when the promise was durable.
  kj::Promise<PromiseAnswer> promise(Epoch epoch, Uuid writer) {
    return tasks_.see_through<PromiseAnswer>(do_promise(epoch, writer));
  }

  // Protocol R15 to R20. Answers come in the order of the calls.
  kj::Promise<StoreAnswer> append(AppendRequest request);
  // The common append as a plain call, which blocks the loop: nothing is under way, the epoch is
  // promised, and the frames continue the end. nullopt: nothing was done, and append() decides.
  std::optional<StoreAnswer> append_now(const AppendRequest& append);
  // Of the appends that are not answered yet.
  std::uint64_t pending_bytes() const { return queue_.bytes(); }
  kj::Promise<void> when_pending_below(std::uint64_t bytes) { return queue_.when_at_most(bytes); }

  // Protocol R25: a start from an image is an append of its epoch. NeedsImage when there is none.
  kj::Promise<StoreAnswer> restart(Epoch epoch, Uuid writer, LogStart start) {
    return tasks_.see_through<StoreAnswer>(do_restart(epoch, writer, std::move(start)));
  }
  // Protocol R27: makes an unknown tail certain. Refused unless the copy holds everything up to
  // `upto`, and knows that it is committed. `generation` is the log's when the writer connected.
  // The order says nothing about frames that were lost later, so it is refused in another one.
  kj::Promise<StoreAnswer> settle(Epoch epoch, Uuid writer, TxId upto, std::uint64_t generation) {
    return tasks_.see_through<StoreAnswer>(do_settle(epoch, writer, upto, generation));
  }
  std::uint64_t log_generation() const { return log_.generation(); }
  // Never above the oldest image beside the log (protocol R40). A full copy keeps only its newest
  // image for that, and txid 0 asks it to lend its reserve (R97).
  Task<Result<void>> purge(Epoch epoch, Uuid writer, TxId upto);

  // Ends the wait of restored files. The node may have forgotten a promise, so it first adopts the
  // highest one among the members (protocol R143).
  kj::Promise<Result<void>> end_comparison(LogPosition best_end, Epoch promised, Uuid promised_to) {
    return tasks_.see_through<Result<void>>(do_end_comparison(best_end, promised, promised_to));
  }
  RestoredFiles& restored() { return restored_; }

  SegmentIntake& intake() { return intake_; }
  CopyDamage& damage() { return damage_; }
  CopyImages& images() { return images_; }

  // The log as it is now. Readers share it, since a failed log is replaced.
  std::shared_ptr<LocalLog> log() const { return log_.shared(); }
  // Resolves when committed() is above `txid`, has risen, or the log was replaced.
  kj::Promise<void> when_committed_above(TxId txid);
  // The committed frames right behind `after` that are still in memory. None: read the log.
  std::vector<FramePtr> recent_after(LogPosition after) const {
    return recent_.after(after, log_->committed().txid);
  }
  KnownSchema& schema() { return schema_; }
  // Frames are kept in memory while there are followers.
  void add_follower() { recent_.add_follower(); }
  void remove_follower() { recent_.remove_follower(); }

  CopyActivity& activity() { return activity_; }
  CopyCounts& counts() { return activity_.counts(); }
  JournalCopyStatus status();

  // Waits for the work under way, and leaves the log's end marked as durable.
  Task<Result<void>> close();
  void check_invariants() const;

 private:
  // These end also when the connection that asked for them has gone. Dropped half way, they would
  // fail the log, and the loop would wait for the disk.
  Task<PromiseAnswer> do_promise(Epoch epoch, Uuid writer);
  Task<StoreAnswer> do_restart(Epoch epoch, Uuid writer, LogStart start);
  Task<StoreAnswer> do_settle(Epoch epoch, Uuid writer, TxId upto, std::uint64_t generation);
  Task<Result<void>> do_end_comparison(LogPosition best_end, Epoch promised, Uuid promised_to);

  Task<void> store(AppendBatch& batch);
  Task<std::optional<StoreAnswer>> cut_to_match(const AppendRequest& append,
                                                std::vector<FramePtr>& frames);
  Task<std::optional<StoreAnswer>> store_behind_end(const AppendRequest& append,
                                                    std::vector<FramePtr> frames);
  Task<std::optional<StoreAnswer>> store_segment(const AppendRequest& append);
  std::optional<StoreAnswer> objection_to(const std::vector<FramePtr>& frames, Epoch epoch) const;
  bool may_block_loop(const std::vector<FramePtr>& frames) const;
  void note_stored(const std::vector<FramePtr>& frames, std::chrono::nanoseconds began);
  Task<std::optional<wire::Refusal>> make_promise_durable(Epoch epoch, Uuid writer);
  std::optional<wire::Refusal> refusal(Epoch epoch, Uuid writer) const;
  wire::Refusal refuse(ErrorCode code, const std::string& why) const;
  wire::Refusal refuse(const Error& error) const { return refuse(error.code(), error.text()); }
  void begin_log();
  void raise_committed(TxId committed);
  void tell_committed(TxId members);

  Seams seams_;
  CopyOptions options_;
  unsigned quick_syncs_owed_ = 0;  // until the loop itself writes again
  CopyActivity activity_;
  ReopeningLog log_;
  RestoredFiles restored_;
  Fence fence_;
  CopyMembership membership_;
  CopyImages images_;
  CopyDamage damage_;
  RecentFrames recent_;
  KnownSchema schema_;
  SegmentIntake intake_;
  AppendQueue queue_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
