// One term of a leader. open() campaigns for the journal, and brings the state to the end of the
// log. Then a CommitPipeline commits and applies the submissions, LeaderCheckpoints makes the
// images, and a ProgramUpgrade puts a new program in force. This class begins the term, ends it at
// the first failure, and seals the log.
//
// Owns:    the journal, its writer and the images. The state outlives the term.
// Threads: the event loop's.
// Errors:  an append that fails for any reason but a full disk ends the term: the role is kFailed,
//          and each later submission is refused. Recover by opening again. An apply() that cannot
//          be undone ends the term too; then nothing more is applied, and no image is written.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal.h"
#include "journal/open/host_images.h"
#include "library/roles/commit_pipeline.h"
#include "library/roles/leader_checkpoints.h"
#include "library/roles/leader_config.h"
#include "library/roles/program_upgrade.h"
#include "varve/engine.h"

namespace varve {

class TermTimers;

class Leader final : private CommitPipeline::Listener, private ProgramUpgrade::Log {
 public:
  // Recovers the state and becomes the writer. A state that is good already, since a standby has
  // kept it up to date, is only brought to the end of the log.
  // Errors: the journal is closed, and `state` is what state.is_good() says.
  static Task<Result<kj::Own<Leader>>> open(Seams seams, kj::Own<Journal> journal,
                                            kj::Own<HostImages> images, LeaderConfig config,
                                            LiveState& state, SubmitQueue& queue, TermStart start);

  Leader(Seams seams, kj::Own<Journal> journal, kj::Own<HostImages> images, LeaderConfig config,
         LiveState& state, SubmitQueue& queue, TermStart start);
  ~Leader() noexcept(false);
  KJ_DISALLOW_COPY(Leader);

  Epoch epoch() const { return writer_->epoch(); }
  // See JournalWriter.
  std::shared_ptr<const ReignHold> hold() const { return writer_->hold(); }
  // Why the term is over; nullopt: it is not.
  const std::optional<Error>& failure() const { return failure_; }
  // Ends the term. Only the first reason counts.
  void end(const Error& error) override;
  // Resolves with that reason. Precondition: this is the first call.
  kj::Promise<Error> when_over();

  // The submit queue has something.
  void pump() { commits_.pump(); }
  // Gives the other replicas what their reports ask for.
  void hear(const std::vector<wire::ReplicaInfo>& others);
  kj::Promise<Result<TxId>> checkpoint();
  // For `varve ha checkpoint`: see Checkpointer::run_next(). Says what it has done, in lines for
  // people.
  kj::Promise<Result<std::string>> checkpoint_on_order();
  // See ProgramUpgrade::finalize().
  kj::Promise<Result<std::string>> finalize_upgrade(bool force);
  kj::Promise<Result<Outcome>> outcome(Ticket ticket);
  // As Journal's. kBusy also when the term is over.
  kj::Promise<Result<LogPosition>> newest_end();
  Status status() const;
  // See TermTimers::advance().
  kj::Promise<Result<void>> advance_timers(std::chrono::nanoseconds by);
  std::optional<Error> problem_of_timers() const;
  std::string lease_delay() const;
  std::vector<BackgroundWork> background() const { return checkpoints_.background(); }
  AppendFacts append_facts() const { return commits_.append_facts(); }
  std::uint64_t image_bytes() const { return images_->newest().bytes; }
  // Call it before the process stops. If the only image is corrupt, it makes a new one, or else
  // saves the state as for a lost journal (R114).
  Task<void> prepare_stop();
  // Answers all that was submitted, waits for an image that is being written, and seals the log.
  // Precondition: the queue is closed.
  Task<Result<void>> close();
  bool is_closed() const { return closed_; }
  // As close(), but an image that is being written is given up: nobody waits for it.
  Task<Result<void>> leave();

 private:
  Task<Result<void>> recover();
  Task<Result<void>> until_stalled();
  Task<void> rescue_state();
  void begin_timers();
  Task<void> watch_leader_lease();
  Task<void> tell_all();
  Task<Result<void>> seal();

  // ProgramUpgrade::Log
  JournalWriter& writer() override { return *writer_; }
  Task<Result<TxId>> apply_record(FrameKind kind, std::string body) override;
  Task<Result<void>> begin_new_rules() override;
  kj::Promise<Result<TxId>> checkpoint_now() override { return checkpoints_.run_next(); }
  Task<Result<TxId>> see_to_image_of_version() override {
    return checkpoints_.see_to_image_of_version();
  }

  // CommitPipeline::Listener
  void on_applied(const FrameHeader& frame) override { checkpoints_.on_applied(frame); }
  void on_broken() override;
  kj::Promise<bool> has_standby_applied(TxId txid) override;
  bool has_viewers() const override { return owner_.has_viewers(); }
  void publish_view() override { owner_.publish_view(); }

  Seams seams_;
  const LeaderConfig config_;
  const TermStart start_;
  LeaderOwner& owner_;
  LiveState& state_;
  SubmitQueue& queue_;
  kj::Own<Journal> journal_;
  kj::Own<HostImages> images_;
  kj::Own<JournalWriter> writer_;
  LeaderCheckpoints checkpoints_;
  CommitPipeline commits_;
  ProgramUpgrade upgrade_;
  std::unique_ptr<TermTimers> timers_;  // null: the program has none

  std::optional<Error> failure_;
  bool closing_ = false;
  bool closed_ = false;
  decltype(Status::recovery) recovery_;
  Tasks rescues_;
  Tasks audits_;
  kj::Promise<void> over_ = nullptr;  // waits for the end of the writer
  kj::Own<kj::PromiseFulfiller<Error>> ending_;
  kj::Canceler asked_;  // requests to the journal and for checkpoints; destroyed first
};

}  // namespace varve
