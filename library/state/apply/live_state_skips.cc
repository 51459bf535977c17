// The part of a LiveState that gets past a transaction: protocol R49, R152 to R155, and R170 to
// R172.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "library/state/apply/apply_scope.h"
#include "library/state/apply/live_state.h"
#include "library/state/apply/timer_set.h"
#include "library/state/program/throw_place.h"

namespace varve {

bool LiveState::foresee(const FrameView& frame) {
  const std::optional<KnownSkip> known = later_.note(frame);
  if (failure_ && failure_->cause == ApplyFailure::Cause::kChanged &&
      failure_->txid < later_.overridden_at())
    failure_.reset();
  if (failure_ && failure_->is_in_apply() && later_.was_applied(failure_->txid, failure_->epoch))
    failure_->was_applied = true;
  if (unconfirmed_ && later_.was_applied(unconfirmed_->txid, unconfirmed_->epoch))
    confirm_applied();
  if (!known) return true;
  const TxId txid = known->skip.txid;
  next_skip_ = std::min(next_skip_, txid);
  last_skip_ = std::max(last_skip_, known->record);
  const bool has_failed_there = failure_ && failure_->txid == txid;
  if (!known->skip.is_automatic || (has_failed_there && !failure_->is_undone))
    costly_skip_ = std::max(costly_skip_, known->record);
  if (has_failed_there ? failure_->is_undone : txid > applied_) {
    if (has_failed_there) failure_.reset();
    return true;
  }
  forget();  // at once, because a later frame of the same batch could make the state readable
  return false;
}

// Below feature version 6 the log says neither who has led nor what was applied. A state that does
// not know its own build has nothing to compare.
bool LiveState::may_apply(const FrameHeader& frame) const {
  if (program_.facts().has_old_rules() || program_.build() == 0) return true;
  const Epoch epoch{frame.epoch};
  return !changes_state(frame.frame_kind()) || later_.was_led_by(epoch, program_.build()) ||
         later_.was_applied(frame.last(), epoch);
}

void LiveState::apply_unconfirmed(const FrameHeader& frame) {
  confirmed_ = confirmed();
  unconfirmed_ = frame.position();
}

void LiveState::confirm_applied() {
  unconfirmed_.reset();
  notes_.note_applied(confirmed());
  on_change_();
}

void LiveState::note_failure(ApplyFailure failure, const TransactionCursor& transaction) {
  failure.epoch = transaction.epoch();
  failure.is_expiry = transaction.kind() == FrameKind::kExpiry;
  if (seams_) failure.at = seams_->clock.now();
  // The entries above this one stay. The replay after a load may first fail at an earlier
  // transaction, whose record it has not read yet.
  first_failures_.erase(first_failures_.begin(), first_failures_.lower_bound(failure.txid));
  const auto [first, is_new] = first_failures_.try_emplace(failure.txid, failure.at);
  failure.is_repeated = !is_new;
  failure.first_at = first->second;
  // Two processes have died there, so that failure has repeated too.
  if (failure.cause == ApplyFailure::Cause::kDied) failure.is_repeated = true;
  failure.was_applied =
      later_.was_applied(failure.txid, failure.epoch) || notes_.has_applied(failure.txid);
  failure_ = std::move(failure);
  failed_.raise();
}

const Skip* LiveState::known_skip_of(TxId txid) {
  if (txid < next_skip_) [[likely]]
    return nullptr;
  const auto next = later_.skips().lower_bound(txid);
  next_skip_ = next == later_.skips().end() ? TxId{UINT64_MAX} : next->first;
  return next_skip_ == txid ? &next->second.skip : nullptr;
}

void LiveState::skip(const TransactionCursor& transaction, const Skip& skip) {
  const TxId txid = transaction.txid();
  // The timer of an expiry that an operator skips would be due again at once.
  if (transaction.kind() == FrameKind::kExpiry && !skip.is_automatic) {
    const ApplyScope removing(machine_, txid);
    const Expiry expiry = decode_expiry(transaction.bytes()).value_or(Expiry());
    if (detail::TimerSet* set = detail::TimerSet::find(machine_, expiry.set))
      for (const Expiry::Due& due : expiry.timers) set->expire(due, true);
    end_changes(transaction);
  }
  if (transaction.kind() == FrameKind::kData) program_.note_transaction();
  program_.facts().count_input(transaction, true);
  applied_ = changed_at_ = txid;
  if (const std::optional<SubmissionId>& id = transaction.id(); id && !clients_.answer(*id))
    clients_.note_skipped(*id, txid, skip.reason, request_of(transaction));
}

bool LiveState::may_get_past_failure() const {
  if (!failure_ || failure_->was_searched || failure_->was_applied) return false;
  return failure_->is_undone || failure_->lacks_memory() || may_skip_failure();
}

// A leader of this build has failed there too. A lack of memory proves nothing of that leader.
bool LiveState::may_skip_failure() const {
  if (!failure_ || !failure_->is_in_apply() || failure_->lacks_memory()) return false;
  // A kill from outside looks like a crash, so a death proves nothing of that leader either. Only
  // the leader's own host knows that the leader has never applied the transaction.
  if (failure_->cause == ApplyFailure::Cause::kDied && !notes_.has_led_last_in(failure_->epoch))
    return false;
  // The timer would stay, and each further expiry would end a term again (R157).
  if (failure_->is_expiry && !failure_->is_undone) return false;
  return !failure_->was_applied && later_.was_led_by(failure_->epoch, program_.build());
}

// A replica that lacks memory tries again first, because that is cheaper than a load.
bool LiveState::needs_image() const {
  return failure_ && failure_->is_in_apply() && !may_get_past_failure() &&
         (!failure_->lacks_memory() || failure_->is_repeated);
}

void LiveState::end_search_for_skip(bool was_applied) {
  CHECK(failure_.has_value(), applied_.value);
  failure_->was_searched = true;
  failure_->was_applied = failure_->was_applied || was_applied;
}

void LiveState::resume_search_for_skip() {
  CHECK(failure_ && failure_->lacks_memory(), applied_.value);
  failure_->was_searched = false;
  failure_->is_repeated = false;
}

bool LiveState::try_again() {
  CHECK(failure_.has_value(), applied_.value);
  if (!failure_->is_undone) return forget(), false;
  failure_.reset();
  return true;
}

Skip LiveState::skip_of_failure(bool is_automatic) const {
  constexpr std::size_t kReasonBytesMax = 1000;
  CHECK(failure_.has_value(), applied_.value);
  return {failure_->txid, failure_->thrown.substr(0, kReasonBytesMax), is_automatic};
}

Skip LiveState::skip_own_failure(const TransactionCursor& transaction) {
  CHECK(failure_ && failure_->txid == transaction.txid() && failure_->is_undone,
        transaction.txid().value);
  Skip record = skip_of_failure(true);
  failure_.reset();
  confirmed_ = confirmed();
  awaits_own_skips_ = true;
  skip(transaction, record);
  return record;
}

void LiveState::confirm_own_skips(TxId last_record) {
  CHECK(awaits_own_skips_ && last_record > last_skip_, last_record.value, last_skip_.value);
  awaits_own_skips_ = false;
  last_skip_ = last_record;
  notes_.note_applied(confirmed());
  on_change_();
}

void LiveState::count_own_skip(const Skip& skip) {
  own_skips_ = {own_skips_.count + 1, skip.txid, skip.reason};
  skipped_at_ = seams_->clock.now();
  seams_->log(LogLevel::kError, refusal_of_skipped(skip.txid, skip.reason).text() + "; " +
                                    where_thrown(machine_, skip.txid));
}

std::optional<std::string> LiveState::warning_of_skips() const {
  constexpr std::chrono::hours kToldFor{1};
  if (own_skips_.count == 0 || seams_->clock.now() >= skipped_at_ + kToldFor) return std::nullopt;
  return fmt::format("it has skipped {} of its transactions; the last: {}", own_skips_.count,
                     refusal_of_skipped(own_skips_.last_txid, own_skips_.last_exception).text());
}

}  // namespace varve
