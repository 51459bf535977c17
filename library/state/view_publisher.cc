#include "library/state/view_publisher.h"

#include <algorithm>

#include "library/records/query_scope.h"

namespace varve {
namespace {

// Between two views, while they are read, and while nobody reads.
constexpr std::chrono::nanoseconds kWhileRead = std::chrono::milliseconds(1);
constexpr std::chrono::nanoseconds kWhileQuiet = std::chrono::milliseconds(100);
// Nobody reads any more. A reader that was kept waiting for a moment is still one.
constexpr std::chrono::nanoseconds kQuietAfter = std::chrono::seconds(1);
// A spare view keeps the old records of all changes since it was made.
constexpr std::chrono::nanoseconds kSpareAgeMax = std::chrono::seconds(10);
constexpr std::uint64_t kSpareTransactionsMax = 65'536;
// Any view is replaced when it keeps this much, and a sixteenth of the records' size.
constexpr std::uint64_t kOldBytesMax = 4U << 20;
// Another state machine does not tell what a view keeps, so its log is the measure.
constexpr std::uint64_t kAppliedBytesMax = 16U << 20;

}  // namespace

void ViewPublisher::on_change() {
  // A program that takes views keeps the last view for as long as the machine has that state.
  if (is_followed_ ? state_.is_being_replaced() : state_.is_forgotten()) published_.withdraw();
  if (!has_news()) return;
  const bool is_stale = state_.generation() != last_generation_ ||
                        state_.applied().value - last_txid_.value >= kSpareTransactionsMax;
  if ((!is_followed_ && is_stale) || keeps_too_much()) return publish();
  if (published_.is_awaited(state_.applied())) return publish();
  if (due_) return;
  const auto now = clock_.now();
  if (now >= last_ + pause_) return publish();
  due_ = true;
  timer_ = clock_.after(last_ + pause_ - now)
               .then([this] {
                 due_ = false;
                 publish();
               })
               .eagerlyEvaluate(nullptr);
}

bool ViewPublisher::keeps_too_much() const {
  const std::optional<detail::MapUsage> maps = state_.map_usage();
  if (!maps) return state_.applied_bytes() - last_applied_bytes_ >= kAppliedBytesMax;
  return maps->newest_view_bytes >= std::max(kOldBytesMax, maps->record_bytes / 16);
}

// A state that is made anew may be below what readers saw already.
bool ViewPublisher::has_news() const {
  if (!state_.is_readable() || state_.applied() < shown_) return false;
  return state_.applied() > last_txid_ || state_.generation() != last_generation_;
}

std::optional<View> ViewPublisher::view_with(TxId txid) {
  if (!state_.is_readable() || state_.applied() < txid) return std::nullopt;
  const bool is_old = clock_.now() >= last_ + kWhileRead;
  if (last_txid_ < txid || is_old || last_generation_ != state_.generation()) publish();
  if (last_generation_ != state_.generation()) return std::nullopt;
  return published_.peek();
}

void ViewPublisher::follow() {
  if (std::exchange(is_followed_, true)) return;
  timer_ = nullptr;
  due_ = false;
  pause_ = std::chrono::nanoseconds(0);
  publish();
  published_.follow();
}

bool ViewPublisher::shows(TxId txid) {
  if (txid <= shown_) return true;
  if (!state_.is_readable() || txid > state_.applied()) return false;
  if (is_followed_) publish();
  shown_ = std::max(shown_, txid);
  return true;
}

void ViewPublisher::publish() {
  if (!has_news()) return;
  last_generation_ = state_.generation();
  shown_ = last_txid_ = state_.applied();
  last_ = clock_.now();
  last_applied_bytes_ = state_.applied_bytes();
  if (published_.take_reads()) quiet_at_ = last_ + kQuietAfter;
  pause_ = !is_followed_ ? kSpareAgeMax : last_ < quiet_at_ ? kWhileRead : kWhileQuiet;
  View view(last_txid_, state_.machine().freeze());
  facts_of_state_in(view) = facts_of_live(state_.machine());
  published_.publish(std::move(view));
  review();
}

// The view of a wrong state stays refused until the state that replaces it is published.
void ViewPublisher::review() {
  std::optional<Error> why = why_wrong_ ? why_wrong_() : std::nullopt;
  if (why || last_generation_ == state_.generation()) published_.set_refusal(std::move(why));
}

}  // namespace varve
