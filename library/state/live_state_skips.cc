// The part of a LiveState that gets past a transaction: protocol R49, and R152 to R155.
#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "library/state/apply_scope.h"
#include "library/state/live_state.h"
#include "library/state/timer_set.h"

namespace varve {

bool LiveState::foresee(const FrameView& frame) {
  const std::optional<KnownSkip> known = later_.note(frame);
  if (failure_ && failure_->cause == ApplyFailure::Cause::kChanged &&
      failure_->txid < later_.overridden_at())
    failure_.reset();
  if (!known) return true;
  const TxId txid = known->skip.txid;
  next_skip_ = std::min(next_skip_, txid);
  last_skip_ = std::max(last_skip_, known->record);
  if (!known->skip.is_automatic) operator_skip_ = std::max(operator_skip_, known->record);
  if (!failure_ || failure_->txid != txid) return txid > applied_;
  if (!failure_->is_undone) return false;
  failure_.reset();
  return true;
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
  }
  if (transaction.kind() == FrameKind::kData) program_.note_transaction();
  program_.facts().count_input(transaction, true);
  applied_ = changed_at_ = txid;
  if (const std::optional<SubmissionId>& id = transaction.id(); id && !clients_.answer(*id))
    clients_.note_skipped(*id, txid, skip.reason, request_of(transaction));
}

bool LiveState::may_get_past_failure() const {
  return failure_ && failure_->is_undone && !failure_->was_searched &&
         !later_.was_applied(failure_->txid, failure_->epoch);
}

// Before feature version 6 a successor may have answered a repeat without leaving a record.
bool LiveState::may_skip_failure() const {
  return may_get_past_failure() && !program_.facts().has_old_rules() &&
         (notes_.has_not_answered(failure_->txid, failure_->epoch) ||
          later_.may_have_lost_skip(failure_->txid, program_.build()));
}

void LiveState::end_search_for_skip() {
  if (failure_) failure_->was_searched = true;
}

Skip LiveState::skip_of_failure(bool is_automatic) const {
  constexpr std::size_t kReasonBytesMax = 1000;
  CHECK(failure_.has_value(), applied_.value);
  return {failure_->txid, failure_->thrown.substr(0, kReasonBytesMax), is_automatic};
}

std::optional<Skip> LiveState::skip_own_failure(const TransactionCursor& transaction) {
  CHECK(failure_ && failure_->txid == transaction.txid(), transaction.txid().value);
  // A replica of 0.8.0 would remove the timer of a skipped expiry.
  const bool would_lose_timer =
      transaction.kind() == FrameKind::kExpiry && program_.facts().has_old_rules();
  if (!failure_->is_undone || would_lose_timer) return std::nullopt;
  CHECK(notes_.has_not_answered(transaction.txid(), transaction.epoch()), transaction.txid().value);
  Skip record = skip_of_failure(true);
  failure_.reset();
  awaits_own_skips_ = true;
  skip(transaction, record);
  return record;
}

void LiveState::confirm_own_skips(TxId last_record) {
  CHECK(awaits_own_skips_ && last_record > last_skip_, last_record.value, last_skip_.value);
  awaits_own_skips_ = false;
  last_skip_ = last_record;
  on_change_();
}

void LiveState::count_own_skip(const Skip& skip) {
  own_skips_ = {own_skips_.count + 1, skip.txid, skip.reason};
  skipped_at_ = seams_->clock.now();
  seams_->log(LogLevel::kError, refusal_of_skipped(skip.txid, skip.reason).text());
}

std::optional<std::string> LiveState::warning_of_skips() const {
  constexpr std::chrono::hours kToldFor{1};
  if (own_skips_.count == 0 || seams_->clock.now() >= skipped_at_ + kToldFor) return std::nullopt;
  return fmt::format("it has skipped {} of its transactions; the last: {}", own_skips_.count,
                     refusal_of_skipped(own_skips_.last_txid, own_skips_.last_exception).text());
}

}  // namespace varve
