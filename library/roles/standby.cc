#include "library/roles/standby.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "base/tasks.h"
#include "library/state/state_recovery.h"
#include "library/state/unlogged_state.h"

namespace varve {
namespace {

// The pause before the standby opens a journal again that it could not read.
constexpr std::chrono::nanoseconds kOpenAgain = std::chrono::milliseconds(200);
// After apply() has failed, the standby searches for a newer image again and again. The pause
// between two searches grows with the failure's age, within these bounds.
constexpr std::chrono::nanoseconds kImageLookMin = std::chrono::milliseconds(100);
constexpr std::chrono::nanoseconds kImageLookMax = std::chrono::seconds(2);
// The standby logs a failure of apply() only after this time, because a skip or another attempt
// usually ends the failure sooner.
constexpr std::chrono::nanoseconds kQuietFailure = std::chrono::seconds(3);
// The bounds of the pause before the standby tries a transaction again that has failed for lack of
// memory. The pause doubles with each attempt.
constexpr std::chrono::nanoseconds kMemoryPauseMin = std::chrono::milliseconds(500);
constexpr std::chrono::nanoseconds kMemoryPauseMax = std::chrono::seconds(16);

std::chrono::nanoseconds next_attempt_after(const ApplyFailure& failure) {
  return failure.at + std::clamp(failure.at - failure.first_at, kMemoryPauseMin, kMemoryPauseMax);
}

}  // namespace

kj::Promise<void> run_eagerly(kj::Promise<void> task) {
  return task.eagerlyEvaluate(&task_failed);
}

Standby::Standby(Seams seams, JournalOpener opener, const Shared& shared)
    : seams_(seams),
      open_(std::move(opener)),
      config_(shared.config),
      owner_(shared.owner),
      state_(shared.state),
      rescue_(shared.rescue),
      checks_(shared.checks),
      views_(shared.views),
      roles_(shared.roles),
      watch_(seams.clock) {}

Task<void> Standby::keep_following() {
  while (!state_.unlogged()) {
    auto followed = co_await follow_once();
    // Success means that the next round loads a newer image, or tries the failed transaction again.
    if (followed) continue;
    if (opened_.journal.get() != nullptr)
      co_await compare_with_log(*opened_.journal, state_, followed.error());
    forget_journal();
    if (state_.unlogged()) break;
    rescue_.hear(followed.error());
    note(followed.error());
    co_await rescue_.audit_nodes();
    if (rescue_.loss()) co_await rescue_.save_when_due();
    co_await seams_.clock.after(kOpenAgain);
  }
  views_.review();
  co_await rescue_.keep_saving();
}

Task<Result<void>> Standby::follow_once() {
  {
    const Turns::Turn turn = co_await roles_.take();
    const Result<void> prepared = co_await prepare();
    // If the error says that the journal has lost data, rescue_ must know that before the mutex is
    // released. Otherwise this replica could campaign in between, and become the writer of the
    // damaged journal (S24).
    if (!prepared) rescue_.hear(prepared.error());
    CO_TRY(prepared);
  }
  problem_.reset();
  rescue_.clear();
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader,
                      co_await opened_.follow(state_.position(), ahead_));
  follower_ = kj::heap<StateFollower>(seams_, *opened_.journal, kj::mv(reader), state_,
                                      [this](const CheckpointMark& mark, FrozenState frozen) {
                                        checks_.begin(mark, std::move(frozen), *opened_.images,
                                                      state_.program().residue().is_comparable());
                                      });
  kj::Promise<Result<void>> following = follower_->run();
  following = following.exclusiveJoin(until_healed());
  if (opened_.until_lost) following = following.exclusiveJoin(stop_at_loss());
  co_return co_await kj::mv(following);
}

// Waits for a failure of apply(), and then tries to get past the failure without a skip record
// (protocol R171, R172). Resolves when the standby should apply the transaction again, or should
// load a newer image. The follower has stopped by then.
Task<Result<void>> Standby::until_healed() {
  const std::optional<ApplyFailure>& failure = state_.failure();
  while (true) {
    if (!failure) co_await state_.when_apply_fails();
    const std::chrono::nanoseconds age = failure ? seams_.clock.now() - failure->at : kImageLookMin;
    co_await seams_.clock.after(std::clamp(age / 8, kImageLookMin, kImageLookMax));
    if (!failure) continue;
    const TxId txid = failure->txid;
    bool has_image = false;
    if (!state_.may_get_past_failure() || seams_.clock.now() - failure->first_at >= kQuietFailure) {
      const Error why = error_of(*failure, state_.machine());
      if (std::exchange(said_, why.text()) != why.text())
        seams_.log(LogLevel::kWarning, why.text());
    }
    if (state_.needs_image()) {
      const Result<bool> brought =
          co_await bring_image(seams_, *opened_.images, *opened_.journal, txid);
      has_image = brought.value_or(false);
    }
    if (!failure || failure->txid != txid) continue;  // a skip has arrived meanwhile
    const bool is_due =
        failure->lacks_memory() && seams_.clock.now() >= next_attempt_after(*failure);
    // If no replica has applied the transaction, the leader may still skip it. So this standby does
    // not apply the transaction again, and only searches the log for a skip.
    if (is_due && failure->was_searched && !failure->was_applied) state_.resume_search_for_skip();
    if (!has_image && !(is_due && failure->was_applied)) continue;
    co_await follower_->stop();
    if (failure && has_image) state_.forget();
    if (failure) state_.try_again();
    co_return ok();
  }
}

Task<Result<void>> Standby::stop_at_loss() {
  const Error lost = co_await opened_.until_lost(false);
  co_await follower_->stop();
  co_return fail(lost);
}

Task<Result<void>> Standby::prepare() {
  if (state_.unlogged()) co_return fail(state_.unlogged()->why);
  const bool is_open = opened_.journal.get() != nullptr;
  if (!is_open) {
    Result<OpenedJournal> opened = co_await open_();
    if (!opened) rescue_.hear_of_open(opened.error());
    CO_ASSIGN_OR_RETURN(opened_, kj::mv(opened));
    rescue_.use_audits_of(opened_);
    if (rescue_.loss() && opened_.audit) CO_TRY(co_await opened_.audit(false));
    if (rescue_.loss() && opened_.audit_nodes)
      CO_TRY(co_await opened_.audit_nodes(opened_.journal->configuration()));
    if (!rescue_.loss()) rescue_.note(*opened_.journal);
    if (opened_.set_others) opened_.set_others([this] { return owner_.others(); });
  }
  // An Engine never follows, so Leader::open() loads its state.
  if (config_.is_engine) co_return ok();
  if (checks_.doubt()) CO_TRY(co_await forget_doubted_state());
  if (!state_.is_forgotten() && state_.position().txid < opened_.journal->start().txid)
    CO_TRY(co_await replace_purged_state());
  if (state_.failure() || (is_open && state_.is_good())) co_return ok();
  state_.open(seams_, config_.notes, *opened_.journal, config_.skip);
  StateRecovery recovery(seams_, *opened_.images, *opened_.journal, state_, config_.skip);
  if (checks_.doubt()) recovery.use_images_up_to(checks_.own().txid.previous());
  kj::Promise<void> reporting = nullptr;
  if (!state_.is_good()) reporting = run_eagerly(report_load());
  const Result<void> begun = co_await recovery.begin();
  reporting = nullptr;
  if (begun) state_.end_start();
  // A failure of apply() during the start usually fails the start. The replica stays up in three
  // cases:
  // 1. Its last process crashed at the transaction. The operator's tools must be able to reach the
  // replica (R87).
  // 2. The process also runs a journal node. An operator needs that node to commit a skip record.
  // 3. A leader has applied the transaction, so the replica can get a newer image (R171).
  const std::optional<ApplyFailure>& failure = state_.failure();
  const bool stays_up = failure && failure->is_in_apply() &&
                        (failure->cause == ApplyFailure::Cause::kDied || config_.has_node_beside ||
                         (failure->was_applied && opened_.images->has_holders()));
  if (!begun && !stays_up) co_return begun;
  if (!begun)
    seams_.log(LogLevel::kError, begun.error().within("this replica is ineligible").text());
  checks_.note_made_anew(recovery.state().image);
  co_return ok();
}

// Replaces a state whose next transaction was purged from the log. The old state may be the last
// copy of the data, so the standby keeps that state until the host has a good image (R171).
Task<Result<void>> Standby::replace_purged_state() {
  const TxId start = opened_.journal->start().txid;
  const std::string what =
      fmt::format("this standby has applied txid {}, and the log was purged up to txid {}",
                  state_.position().txid.value, start.value);
  CO_ASSIGN_OR_RETURN(const bool has_image,
                      co_await bring_image(seams_, *opened_.images, *opened_.journal, start));
  if (!has_image)
    co_return fail(ErrorCode::kDamaged, what + ", and no image at or above that can be used");
  seams_.log(LogLevel::kWarning, what + ": a newer image is loaded");
  state_.forget();
  co_return ok();
}

// Reports the progress of the load each second, until prepare() drops this task.
Task<void> Standby::report_load() {
  constexpr unsigned kSecondsPerLine = 5;
  KJ_DEFER(load_progress_.clear());
  for (unsigned second = 1;; ++second) {
    if (config_.on_load) config_.on_load(state_.load_progress());
    co_await seams_.clock.after(std::chrono::seconds(1));
    load_progress_ = state_.load_progress();
    if (second % kSecondsPerLine == 0)
      seams_.log(LogLevel::kInfo, "this replica has no state yet: " + load_progress_);
  }
}

// Drops a state that differs from the state of the other replicas (R42). The state may have been
// wrong ever since the last mark at which the replicas agreed. So this host's images above that
// mark are set aside too. If no older image is left, the standby gets an image from the journal.
Task<Result<void>> Standby::forget_doubted_state() {
  state_.forget();
  return opened_.images->set_aside_above(checks_.agreed());
}

// Logs a problem only when its text differs from the last one.
void Standby::note(const Error& problem) {
  problem_ = problem;
  if (std::exchange(said_, problem.text()) == problem.text()) return;
  seams_.log(LogLevel::kWarning,
             fmt::format("following the journal: {}; trying again", problem.text()));
}

void Standby::forget_journal() {
  // rescue_ asks the journal's members whether they have lost data. Give it the current members,
  // which may have changed since the journal was opened.
  if (opened_.journal.get() != nullptr && !rescue_.loss()) rescue_.note(*opened_.journal);
  asked_.cancel("the journal is opened again");
  checks_.stop();
  follower_ = nullptr;
  opened_.images = nullptr;
  opened_.journal = nullptr;
}

Task<void> Standby::stop() {
  if (follower_.get() != nullptr) {
    kj::Promise<void> between = follower_->stop();
    co_await kj::mv(between);
  }
  following_ = nullptr;
  follower_ = nullptr;
}

OpenedJournal Standby::hand_over() {
  CHECK(follower_.get() == nullptr);
  asked_.cancel("the replica changes its role");
  checks_.stop();
  OpenedJournal taken;
  taken.journal = kj::mv(opened_.journal);
  taken.images = kj::mv(opened_.images);
  taken.until_lost = opened_.until_lost;
  return taken;
}

Task<Result<void>> Standby::close() {
  Result<void> closed = ok();
  if (opened_.journal.get() != nullptr) closed = co_await opened_.journal->close();
  forget_journal();
  co_return closed;
}

void Standby::watch(const std::vector<wire::ReplicaInfo>& others,
                    std::chrono::nanoseconds stall_time) {
  if (opened_.journal.get() != nullptr && opened_.committed) committed_ = opened_.committed();
  const bool has_more = committed_ > reached() || (ahead_ && !ahead_(reached()).empty());
  watch_.look(reached(), has_more, others, stall_time);
}

// Returns the txid by which the standby's progress is judged. A standby that has received the
// frames, and only waits for the leader to confirm them, is not stalled (R170).
TxId Standby::reached() const {
  const bool waits = follower_.get() != nullptr && follower_->awaits_leader();
  return waits ? follower_->committed() : state_.applied();
}

kj::Promise<Result<Outcome>> Standby::outcome(Ticket ticket) {
  if (opened_.journal.get() == nullptr)
    return Result<Outcome>(fail(ErrorCode::kBusy, "outcome: the journal cannot be read now"));
  return asked_.wrap(opened_.journal->outcome(ticket))
      .catch_([](kj::Exception&& interrupted) -> Result<Outcome> {
        return fail(ErrorCode::kBusy,
                    fmt::format("outcome: {}; ask again", interrupted.getDescription().cStr()));
      });
}

kj::Promise<Result<LogPosition>> Standby::newest_end() {
  if (opened_.journal.get() == nullptr)
    return Result<LogPosition>(fail(ErrorCode::kBusy, "the journal cannot be read now"));
  return asked_.wrap(opened_.journal->newest_end())
      .catch_([](kj::Exception&& interrupted) -> Result<LogPosition> {
        return fail(ErrorCode::kBusy, interrupted.getDescription().cStr());
      });
}

void Standby::report(Status& status) const {
  status.applied = state_.applied();
  status.committed = state_.applied();
  if (follower_.get() != nullptr) {
    status.committed = std::max(state_.applied(), follower_->committed());
    status.behind.transactions = status.committed.value - state_.applied().value;
    status.behind.time =
        std::chrono::duration_cast<std::chrono::microseconds>(follower_->behind_for());
    status.behind.awaits_leader = follower_->awaits_leader();
  }
  if (opened_.journal.get() == nullptr) return;
  const JournalStatus journal = opened_.journal->status();
  status.first_in_log = journal.first;
  status.segments = journal.segments;
  status.log_bytes = journal.bytes;
}

}  // namespace varve
