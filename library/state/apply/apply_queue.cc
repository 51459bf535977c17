#include "library/state/apply/apply_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "base/tasks.h"

namespace varve {
namespace {

// Transactions applied before the loop looks at the disk and the queue again: the disk idles for
// half of a slice on average.
constexpr std::size_t kSliceTransactions = 32;
// A view costs a freeze, so the answers of this much apply() share one.
constexpr std::chrono::microseconds kAnswerDelayMax{500};

void tell(const UserCompletion& done, Result<Committed>&& result) {
  if (result)
    done(std::move(*result));
  else
    done(fail(std::move(result.error())));
}

Error unknown_outcome(const Ticket& ticket, const Error& why) {
  return Error(ErrorCode::kOutcomeUnknown,
               fmt::format("transaction {} is durable and was not applied: {}", ticket.txid.value,
                           why.text()))
      .with_ticket(ticket);
}

// What only the state machine has to do with.
std::size_t to_apply(const FrameHeader& frame) {
  return frame.frame_kind() == FrameKind::kData ? frame.transactions : 0;
}

}  // namespace

bool ApplyQueue::add(FrameView frame, std::vector<UserCompletion> completions,
                     std::uint64_t bytes) {
  CHECK(completions.empty() || completions.size() == to_apply(*frame.header), completions.size());
  waiting_.push_back(Waiting{std::move(frame), std::move(completions), bytes, false});
  waiting_.back().at_once = soon_applied();
  return waiting_.back().at_once;
}

bool ApplyQueue::soon_applied() const {
  if (running_ || waiting_.size() != 1) return false;
  const std::size_t transactions = to_apply(*waiting_.front().frame.header);
  return transactions <= options_.soon_transactions &&
         cost_ * static_cast<double>(transactions) <=
             static_cast<double>(options_.soon_for.count());
}

void ApplyQueue::start() {
  if (running_ || waiting_.empty()) return;
  running_ = true;
  task_ = run().eagerlyEvaluate(&task_failed);
}

Task<void> ApplyQueue::run() {
  while (!waiting_.empty()) {
    Waiting frame = std::move(waiting_.front());
    waiting_.pop_front();
    TransactionCursor cursor = frame.frame.transactions();
    const std::size_t all = to_apply(*frame.frame.header);
    std::size_t index = 0;
    const FrameKind kind = frame.frame.header->frame_kind();
    // A leader does not get its writer's own records (R76). The state passes them now, because a
    // standby reads on from the position if this frame stays half applied.
    const FrameHeader& header = *frame.frame.header;
    if (!broken_ && state_.position().txid.next() < header.first()) {
      state_.end_frame({header.first().previous(), Epoch{header.epoch}, header.previous});
      if (state_.failure()) note_failure();
    }
    // The state may have stopped within this frame before.
    for (; !broken_ && index < all &&
           frame.frame.header->first_txid + index <= state_.applied().value;
         ++index)
      CHECK(cursor.next() && frame.completions.empty(), index);
    if (!broken_ && kind != FrameKind::kData && cursor.next()) {
      const auto began = seams_.clock.now();
      const bool is_applied = state_.apply_record(kind, cursor);
      busy_for_ += seams_.clock.now() - began;
      if (!is_applied) co_await skip_or_break(cursor);
    }
    while (!broken_) {
      apply_slice(frame, cursor, index);
      if (state_.failure()) {
        const Skip* const skip = co_await skip_or_break(cursor);
        if (skip == nullptr) break;
        answer(frame, cursor, index++, fail(refusal_of_skipped(skip->txid, skip->reason)));
        if (index < all && busy_for_ < ApplyCost::kSlice) continue;
      }
      if (index == all) break;
      if (held_for_ >= kAnswerDelayMax) answer_held();
      listener_.on_slice();
      // The loop sees what the disk has done meanwhile.
      co_await end_slice(!frame.completions.empty());
    }
    if (!broken_) {
      state_.growth().add(*frame.frame.header);
      state_.end_frame(frame.frame.header->position());
    }
    if (!broken_ && state_.failure()) note_failure();
    const bool awaits_skips =
        !own_skips_.empty() && (broken_ || waiting_.empty() || frames_ahead_-- == 0);
    if (awaits_skips) co_await await_own_skips();
    answer_held();
    if (broken_)
      leave(frame, index);
    else
      finish(frame);
    // After skips the readers get their turn, before the next failure hides the state again.
    if ((busy_for_ >= ApplyCost::kSlice || (awaits_skips && !waiting_.empty())) && !broken_)
      co_await end_slice(!frame.completions.empty());
  }
  running_ = false;
  listener_.on_idle();
}

// One turn of the loop reads only a few sockets, so a long slice is followed by a pause. That of a
// standby is shorter, because it must be able to catch up (R119).
kj::Promise<void> ApplyQueue::end_slice(bool leads) {
  constexpr std::chrono::nanoseconds kPauseMax = std::chrono::milliseconds(20);
  const auto busy_for = std::exchange(busy_for_, {});
  const bool is_slow = busy_for >= 5 * ApplyCost::kSlice;
  return seams_.clock.after(is_slow ? std::min(busy_for / (leads ? 8 : 16), kPauseMax)
                                    : std::chrono::nanoseconds(0));
}

// After a failure the cursor and `index` stand at the transaction that has failed.
void ApplyQueue::apply_slice(Waiting& frame, TransactionCursor& cursor, std::size_t& index) {
  const std::size_t begin = index;
  const std::size_t all = to_apply(*frame.frame.header);
  const std::size_t end = frame.at_once ? all : std::min(all, index + kSliceTransactions);
  if (begin == end) return;
  const auto began = seams_.clock.now();
  std::chrono::nanoseconds took{0};
  std::size_t tried = 0;
  for (; index < end && took < ApplyCost::kSlice; ++index, took = seams_.clock.now() - began) {
    CHECK(cursor.next());
    auto done = state_.apply(cursor);
    ++tried;
    const auto applied_at = seams_.clock.now();
    state_.cost().apply_times.add(applied_at - began - took);
    if (!done) {
      took = applied_at - began;
      break;
    }
    if (frame.completions.empty()) continue;
    if (const auto since = frame.completions[index].submitted_at(); since.count() != 0)
      state_.cost().submit_times.add(applied_at - since);
    answer(frame, cursor, index, *std::move(done));
  }
  busy_for_ += took;
  if (!held_.empty()) held_for_ += took;
  state_.cost().note(seams_, tried, took);
  cost_ += (static_cast<double>(took.count()) / static_cast<double>(tried) - cost_) / 8;
}

void ApplyQueue::answer(Waiting& frame, const TransactionCursor& transaction, std::size_t index,
                        Result<Committed>&& result) {
  if (frame.completions.empty()) return;
  if (!listener_.has_viewers() && own_skips_.empty() && held_.empty())
    return tell(frame.completions[index], std::move(result));
  held_.push_back({std::move(frame.completions[index]),
                   std::move(result),
                   {transaction.txid(), transaction.epoch(), frame.frame.header->self}});
}

// Null: the queue is broken.
Task<const Skip*> ApplyQueue::skip_or_break(const TransactionCursor& transaction) {
  answer_held();  // these do not depend on the record
  bool skips = listener_.leads() && state_.failure()->is_undone;
  // A standby may have had the memory, and may have shown the transaction to a reader (R172).
  if (skips && state_.failure()->lacks_memory()) {
    const bool was_applied = co_await listener_.has_standby_applied(transaction.txid());
    if (was_applied) state_.end_search_for_skip(true);
    skips = !was_applied;
  }
  if (!skips) {
    note_failure();
    co_return nullptr;
  }
  // The state shows to no reader meanwhile, so only the frames that are here now may follow.
  if (own_skips_.empty()) frames_ahead_ = waiting_.size();
  const Skip skip = state_.skip_own_failure(transaction);
  own_skips_.push_back({skip, listener_.append_skip(skip)});
  co_return &own_skips_.back().skip;
}

// Without its records the state is one that the log does not give.
Task<void> ApplyQueue::await_own_skips() {
  std::optional<Error> failure;
  TxId last;
  for (OwnSkip& own : own_skips_) {
    const Result<TxId> record = co_await kj::mv(own.record);
    if (record) state_.count_own_skip(own.skip);
    if (!record && !failure)
      failure = record.error().within(fmt::format("skipping transaction {}", own.skip.txid.value));
    last = std::max(last, record.value_or(TxId()));
  }
  own_skips_.clear();
  if (!failure) co_return state_.confirm_own_skips(last);
  broken_.emplace(ErrorCode::kClosed, failure->text());
  for (Held& held : held_) held.result = fail(unknown_outcome(held.ticket, *broken_));
  state_.forget();
}

void ApplyQueue::answer_held() {
  if (held_.empty() || !own_skips_.empty()) return;
  if (listener_.has_viewers()) listener_.publish_view();
  for (Held& held : held_) tell(held.done, std::move(held.result));
  held_.clear();
  held_for_ = {};
}

void ApplyQueue::note_failure() {
  broken_.emplace(ErrorCode::kClosed, error_of(*state_.failure(), state_.machine()).text());
}

// What is committed and will never be applied to this state: a later one applies it, or skips it.
void ApplyQueue::leave(const Waiting& frame, std::size_t index) {
  const FrameHeader& header = *frame.frame.header;
  for (; index < frame.completions.size(); ++index) {
    const Ticket ticket{TxId{header.first_txid + index}, Epoch{header.epoch}, header.self};
    frame.completions[index](fail(unknown_outcome(ticket, *broken_)));
  }
  for (auto& waiting : freezing_) waiting->fulfill(fail(*broken_));
  freezing_.clear();
  listener_.on_left(frame.bytes);
}

void ApplyQueue::finish(const Waiting& frame) {
  if (state_.is_past_skips()) {
    for (auto& waiting : freezing_) waiting->fulfill(freeze_now());
    freezing_.clear();
  }
  listener_.on_applied(*frame.frame.header, frame.bytes);
}

kj::Promise<Result<FrozenState>> ApplyQueue::freeze() {
  if (broken_) return Result<FrozenState>(fail(*broken_));
  if (state_.applied() == state_.position().txid && state_.is_past_skips())
    return Result<FrozenState>(freeze_now());
  auto paf = kj::newPromiseAndFulfiller<Result<FrozenState>>();
  freezing_.push_back(kj::mv(paf.fulfiller));
  return kj::mv(paf.promise);
}

FrozenState ApplyQueue::freeze_now() {
  FrozenState frozen;
  frozen.point = ImagePoint{journal_.namespace_id(), journal_.lineage(), state_.position(),
                            journal_.configuration(), state_.program().own_for_images()};
  frozen.declare = state_.freeze();
  listener_.on_frozen();
  return frozen;
}

}  // namespace varve
