#include "library/state/apply_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// Transactions applied before the loop looks at the disk and the queue again: the disk idles for
// half of a slice on average.
constexpr std::size_t kSliceTransactions = 32;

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
  task_ = kj::Promise<void>(run()).eagerlyEvaluate(
      [](kj::Exception&& e) { CHECK(false, e.getDescription().cStr()); });
}

Task<void> ApplyQueue::run() {
  while (!waiting_.empty()) {
    const Waiting frame = std::move(waiting_.front());
    waiting_.pop_front();
    TransactionCursor cursor = frame.frame.transactions();
    const std::size_t all = to_apply(*frame.frame.header);
    std::size_t index = 0;
    const FrameKind kind = frame.frame.header->frame_kind();
    if (!broken_ && kind != FrameKind::kData && cursor.next()) {
      const auto began = seams_.clock.now();
      if (!state_.apply_record(kind, cursor)) note_failure();
      busy_for_ += seams_.clock.now() - began;
    }
    while (!broken_) {
      apply_slice(frame, cursor, index);
      if (broken_ || index == all) break;
      listener_.on_slice();
      // The loop sees what the disk has done meanwhile.
      co_await end_slice(!frame.completions.empty());
    }
    state_.growth().add(*frame.frame.header);
    if (!broken_) state_.end_frame(frame.frame.header->position());
    if (!broken_ && state_.failure()) note_failure();
    if (broken_)
      leave(frame, index);
    else
      finish(frame);
    if (busy_for_ >= ApplyCost::kSlice && !broken_) co_await end_slice(!frame.completions.empty());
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

void ApplyQueue::apply_slice(const Waiting& frame, TransactionCursor& cursor, std::size_t& index) {
  const std::size_t begin = index;
  const std::size_t all = to_apply(*frame.frame.header);
  const std::size_t end = frame.at_once ? all : std::min(all, index + kSliceTransactions);
  if (begin == end) return;
  const auto began = seams_.clock.now();
  std::chrono::nanoseconds took{0};
  for (; index < end && took < ApplyCost::kSlice; ++index, took = seams_.clock.now() - began) {
    CHECK(cursor.next());
    auto done = state_.apply(cursor);
    if (!done) return note_failure();
    if (frame.completions.empty()) continue;
    if (*done)
      frame.completions[index](std::move(**done));
    else
      frame.completions[index](fail(done->error()));
  }
  busy_for_ += took;
  state_.cost().note(seams_, index - begin, took);
  cost_ += (static_cast<double>(took.count()) / static_cast<double>(index - begin) - cost_) / 8;
}

void ApplyQueue::note_failure() {
  broken_.emplace(ErrorCode::kClosed, error_of(*state_.failure(), state_.machine()).text());
}

// What is committed and will never be applied to this state: a later one applies it, or skips it.
void ApplyQueue::leave(const Waiting& frame, std::size_t index) {
  const FrameHeader& header = *frame.frame.header;
  for (; index < frame.completions.size(); ++index) {
    const TxId txid{header.first_txid + index};
    Error unknown(ErrorCode::kOutcomeUnknown,
                  fmt::format("transaction {} is durable and was not applied: {}", txid.value,
                              broken_->text()));
    frame.completions[index](
        fail(unknown.with_ticket(Ticket{txid, Epoch{header.epoch}, header.self})));
  }
  for (auto& waiting : freezing_) waiting->fulfill(fail(*broken_));
  freezing_.clear();
  listener_.on_left(frame.bytes);
}

void ApplyQueue::finish(const Waiting& frame) {
  for (auto& waiting : freezing_) waiting->fulfill(freeze_now());
  freezing_.clear();
  listener_.on_applied(*frame.frame.header, frame.bytes);
}

kj::Promise<Result<FrozenState>> ApplyQueue::freeze() {
  if (broken_) return Result<FrozenState>(fail(*broken_));
  if (state_.applied() == state_.position().txid) return Result<FrozenState>(freeze_now());
  auto paf = kj::newPromiseAndFulfiller<Result<FrozenState>>();
  freezing_.push_back(kj::mv(paf.fulfiller));
  return kj::mv(paf.promise);
}

FrozenState ApplyQueue::freeze_now() {
  FrozenState frozen;
  frozen.point = ImagePoint{journal_.namespace_id(), journal_.lineage(), state_.position(),
                            journal_.configuration(), state_.program().own_for_images()};
  frozen.declare = state_.freeze();
  return frozen;
}

}  // namespace varve
