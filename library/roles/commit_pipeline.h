// Takes a leader's transactions from the submit queue to their completions:
//
//   SubmitQueue -> JournalWriter (frame, sync, commit) -> ApplyQueue -> completion
//
// The pipeline takes the next frame from the queue when the journal would otherwise be idle. So all
// transactions that arrive during one sync share the next sync, and no timer is needed. A full
// frame goes to the writer earlier, and the writer seals it while the disk works.
//
// Owns:      the frames from the queue to their completions.
// Threads:   the event loop's.
// Errors:    when the disk is full, the pipeline refuses that frame and all transactions that wait
//            after it, so the log has no holes (R48). Any other failure of an append ends the
//            term through Listener::end(). So does a failed transaction that cannot be skipped.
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
    // Ends the term, because the pipeline cannot continue. The pipeline may call this more than
    // once.
    virtual void end(const Error& why) = 0;
    virtual void on_applied(const FrameHeader& frame) = 0;
    // Called after end() when apply() has thrown, so that the leader saves no image of the state.
    virtual void on_broken() = 0;
    // Asks the journal where its log ends now, as Journal::newest_end() does.
    virtual kj::Promise<Result<LogPosition>> newest_end() = 0;
    // True if a live standby has applied `txid`, at which this leader's apply() has failed (R172).
    virtual kj::Promise<bool> has_standby_applied(TxId txid) = 0;
    // True if the program reads views of the state. The pipeline then calls publish_view() before
    // it calls completions, so that a submitter can read its own write (R160).
    virtual bool has_viewers() const = 0;
    virtual void publish_view() = 0;

   protected:
    ~Listener() = default;
  };

  // All references must outlive the pipeline.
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
  // Takes frames from the submit queue. Call when that queue has new transactions.
  void pump() { take_frames(true); }
  // Appends a control record, in order with the transactions. Resolves when it is committed.
  kj::Promise<Result<TxId>> append_record(FrameKind kind, std::string body);
  // While `is_wanted` is true, the pipeline logs a record of the state's checksums right after each
  // transaction (R156). That record proves that the leader has applied the transaction, and a
  // standby with another build of the program waits for that proof (R170).
  void confirm_at_once(bool is_wanted);
  // Call when the term ends. Stops the regular records of checksums. From then on idle() ignores
  // such a record in flight. The last refusals wait for idle(), and the record might never commit,
  // because the nodes may be gone.
  void end_checksums();
  // Appends a last record of checksums, which proves that the leader has applied the term's last
  // transactions.
  // Precondition: end_checksums() was called, and each transaction has its answer.
  void log_last_checksums();
  // Refuses each transaction that is not framed yet, and each later one.
  void stop(const Error& why);

  // True if each transaction that was taken from the queue has been answered, or given back to the
  // queue.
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
  void check_invariants() const;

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
  JournalWriter* writer_ = nullptr;  // null before begin()
  ApplyQueue apply_;                 // the committed frames that are not applied yet
  // Keeps repeated exactly-once requests out of the log.
  RepeatFilter repeats_{state_.clients(), queue_, seams_.clock};
  std::uint64_t appends_begun_ = 0;  // all appends that the writer was given
  std::uint64_t appends_ended_ = 0;  // the appends that have committed or failed
  // The last refusal of an append for lack of space; nullopt once a transaction has committed
  // again.
  std::optional<AppendFacts::Refusal> refusal_;
  // The appends that have not ended. A pending call of Listener::newest_end() counts as an append,
  // so that the refusal of a batch waits for the answer (R89).
  std::uint64_t in_flight_ = 0;
  // How many of those appends are skip records or records of checksums. These records do not delay
  // the next frame of transactions.
  std::uint64_t side_records_ = 0;
  bool logs_checksums_ = false;  // a record of checksums is framed, and not yet applied
  // The pipeline was idle when it framed the newest record of checksums, so that record covers each
  // earlier transaction.
  bool was_framed_idle_ = false;
  bool has_ended_checksums_ = false;  // end_checksums() was called
  bool confirms_at_once_ = false;     // log the checksums after each transaction
  // True if a record of checksums was framed in this term, and after the last freeze for an image.
  // That record tells the other replicas the leader's build.
  bool has_named_build_ = false;
  unsigned marks_waiting_ = 0;         // the checkpoint marks that wait until idle() is true
  Signal became_idle_;                 // wakes the waiting marks
  std::uint64_t in_flight_bytes_ = 0;  // the bytes of the transactions in flight
  std::uint64_t unapplied_ = 0;        // the transactions in flight or in apply_
  // When the newest frame of transactions was appended.
  std::chrono::nanoseconds framed_at_{0};
  // A timer will call pump() when the writer permits the next partial frame.
  bool gap_is_timed_ = false;
  bool pumping_ = false;  // take_frames() runs, and must not be entered again
  bool stopped_ = false;  // stop() was called
  Status counters_;       // holds the counts of frames for report()
  Tasks appends_;         // destroyed first
};

}  // namespace varve
