// Takes a leader's transactions from the submit queue to their completions:
//
//   SubmitQueue -> JournalWriter (frame, sync, commit) -> ApplyQueue -> completion
//
// A frame is taken when the journal would be idle, so all transactions that arrive during one sync
// share the next one, and no timer is needed. Full frames are sealed ahead, while the disk works.
//
// Owns:      the frames from the queue to their completions.
// Threads:   the event loop's.
// Errors:    a full disk breaks the line of submissions: see SubmitQueue::break_line(). Each other
//            failure of an append, and an apply() that cannot be skipped, goes to the listener.
// Invariant: applied <= committed <= framed. Completions fire in the order of submission, also
//            those of refused transactions.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/signal.h"
#include "base/tasks.h"
#include "library/roles/health_watch.h"
#include "library/roles/leader_config.h"
#include "library/state/apply/apply_queue.h"
#include "library/state/submit/repeat_filter.h"
#include "library/state/submit/submit_queue.h"

namespace varve {

class CommitPipeline final : private ApplyQueue::Listener {
 public:
  class Listener {
   public:
    // The term cannot continue. This may be called more than once.
    virtual void end(const Error& why) = 0;
    virtual void on_applied(const FrameHeader& frame) = 0;
    // apply() has thrown, so there is no state to save. end() has been called.
    virtual void on_broken() = 0;
    // As Journal::newest_end().
    virtual kj::Promise<Result<LogPosition>> newest_end() = 0;
    // As ApplyQueue::Listener's.
    virtual kj::Promise<bool> has_standby_applied(TxId txid) = 0;
    virtual bool has_viewers() const = 0;
    virtual void publish_view() = 0;

   protected:
    ~Listener() = default;
  };

  // All references outlive it.
  CommitPipeline(Seams seams, const LeaderConfig& config, Journal& journal, LiveState& state,
                 SubmitQueue& queue, Listener& listener)
      : seams_(seams),
        config_(config),
        journal_(journal),
        state_(state),
        queue_(queue),
        listener_(listener),
        apply_(seams, state, journal, *this, config.apply) {}

  // Precondition: the state is at the end of the log that the writer has inherited.
  void begin(JournalWriter& writer);
  // The submit queue has something.
  void pump() { take_frames(true); }
  // Appends a control record, in order with the transactions. Resolves when it is committed.
  kj::Promise<Result<TxId>> append_record(FrameKind kind, std::string body);
  // While this is set, each transaction is followed at once by a record of the state's checksums
  // (R156). A standby of another build waits for that record (R170).
  void confirm_at_once(bool is_wanted);
  // The term ends. No answer waits for such a record from now on, because the nodes may be gone.
  void end_checksums();
  // Appends the record that confirms the last transactions of the term.
  // Precondition: end_checksums() was called, and each transaction has its answer.
  void log_last_checksums();
  // Refuses each transaction that is not framed yet, and each later one.
  void stop(const Error& why);

  // True: each transaction that was taken from the queue has its answer, or is given back.
  bool idle() const {
    return in_flight_ == (has_ended_checksums_ ? side_records_ : 0) && apply_.idle();
  }
  ApplyQueue& applier() { return apply_; }
  // Fills in the counts of frames.
  void report(Status& status) const;
  AppendFacts append_facts() const;

 private:
  void take_frames(bool partial);
  bool partial_frame_may_go();
  void append(SubmitQueue::Batch batch);
  kj::Promise<Result<FramePtr>> in_order(kj::Promise<Result<FramePtr>> append);
  void on_appended(Result<FramePtr>&& frame, std::vector<UserCompletion>&& completions,
                   std::uint64_t bytes);
  void give_back(std::vector<UserCompletion>&& completions, std::uint64_t bytes,
                 const Error& error);
  kj::Promise<Result<TxId>> frame_record(FrameKind kind, std::string body);
  Task<Result<TxId>> append_mark(std::string body);
  Task<Result<TxId>> insist_on_skip(std::string body);
  Task<void> keep_logging_checksums();
  void log_checksums_if_due();
  void log_checksums();
  void name_build();
  Task<void> follow_own_records();
  void pass_own_records();
  void tell_refused();

  // ApplyQueue::Listener
  void on_slice() override;
  void on_applied(const FrameHeader& frame, std::uint64_t bytes) override;
  void on_left(std::uint64_t bytes) override { queue_.release(bytes); }
  void on_idle() override;
  bool leads() const override { return true; }
  kj::Promise<Result<TxId>> append_skip(const Skip& skip) override;
  kj::Promise<bool> has_standby_applied(TxId txid) override {
    return listener_.has_standby_applied(txid);
  }
  void on_frozen() override { has_named_build_ = false; }
  bool has_viewers() const override { return listener_.has_viewers(); }
  void publish_view() override { listener_.publish_view(); }

  Seams seams_;
  const LeaderConfig& config_;
  Journal& journal_;
  LiveState& state_;
  SubmitQueue& queue_;
  Listener& listener_;
  JournalWriter* writer_ = nullptr;  // set by begin()
  ApplyQueue apply_;
  RepeatFilter repeats_{state_.clients(), queue_, seams_.clock};
  std::uint64_t appends_begun_ = 0;
  std::uint64_t appends_ended_ = 0;
  std::optional<AppendFacts::Refusal> refusal_;
  std::uint64_t in_flight_ = 0;     // frames that the writer has
  std::uint64_t side_records_ = 0;  // those of them that hold no transaction back: skips, checksums
  bool logs_checksums_ = false;     // such a record is framed, and not yet applied
  bool was_framed_idle_ = false;    // so that record covers each earlier transaction
  bool has_ended_checksums_ = false;
  bool confirms_at_once_ = false;
  bool has_named_build_ = false;  // by such a record, in this term and after the last image
  unsigned marks_waiting_ = 0;    // for idle()
  Signal became_idle_;
  std::uint64_t in_flight_bytes_ = 0;
  std::uint64_t unapplied_ = 0;            // transactions in those frames, and in the ApplyQueue
  std::chrono::nanoseconds framed_at_{0};  // of the newest one of these
  bool gap_is_timed_ = false;              // a timer calls pump() at the end of the writer's gap
  bool pumping_ = false;
  bool stopped_ = false;
  Status counters_;  // of frames
  Tasks appends_;    // destroyed first
};

}  // namespace varve
