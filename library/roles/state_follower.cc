#include "library/roles/state_follower.h"

#include <optional>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/log_level.h"

namespace varve {
namespace {

// Applied before the loop has its turn.
constexpr std::uint64_t kTransactionsAtOnce = 128;
// Far more than a leader frames between a transaction and its skip.
constexpr std::uint64_t kUnappliedBytesMax = 64U << 20;

std::optional<CheckpointMark> mark_in(const FrameView& frame) {
  if (frame.header->frame_kind() != FrameKind::kCheckpointMark) return std::nullopt;
  TransactionCursor transactions = frame.transactions();
  CHECK(transactions.next());
  return decode_checkpoint_mark(transactions.bytes()).value_or(CheckpointMark());
}

}  // namespace

StateFollower::StateFollower(Seams seams, const Journal& journal, kj::Own<FrameReader> reader,
                             LiveState& state, OnMark on_mark)
    : seams_(seams),
      reader_(kj::mv(reader)),
      state_(state),
      on_mark_(std::move(on_mark)),
      apply_(seams, state, journal, *this) {}

Task<Result<void>> StateFollower::run() {
  while (true) {
    auto frames = co_await reader_->next();
    if (stopping_) co_await kj::Promise<void>(kj::NEVER_DONE);
    if (!frames) co_return fail(frames.error());
    for (const FrameView& frame : *frames) CO_TRY(check_level(*frame.header, frame.body));
    hear(*frames);
    taking_ = true;
    const bool goes_on = co_await take(std::move(*frames));
    taking_ = false;
    between_.raise();
    if (stopping_) co_await kj::Promise<void>(kj::NEVER_DONE);
    if (!goes_on) co_return ok();
  }
}

kj::Promise<void> StateFollower::stop() {
  stopping_ = true;
  if (!taking_) return kj::READY_NOW;
  return between_.wait();
}

// False: this follower has ended.
Task<bool> StateFollower::take(std::vector<FrameView> frames) {
  bool must_load = false;
  for (FrameView& frame : frames) {
    must_load = !state_.foresee(frame) || must_load;
    unapplied_bytes_ += frame.header->frame_bytes();
    unapplied_.push_back(std::move(frame));
  }
  if (must_load || (state_.is_good() && has_dropped_frames_)) co_return false;
  co_await apply_unapplied();
  if (!state_.is_good() &&
      (!state_.may_get_past_failure() || unapplied_bytes_ > kUnappliedBytesMax)) {
    unapplied_.clear();
    unapplied_bytes_ = 0;
    has_dropped_frames_ = true;
  }
  co_return true;
}

Task<void> StateFollower::apply_unapplied() {
  std::uint64_t since_turn = 0;
  if (state_.is_good()) apply_.resume();
  while (state_.is_good() && !unapplied_.empty() && !awaits_leader()) {
    const FrameView frame = unapplied_.front();
    since_turn += frame.header->transactions;
    const std::optional<CheckpointMark> mark = mark_in(frame);
    apply_.add(frame, {}, 0);
    apply_.start();
    if (!apply_.idle()) co_await applied_.wait();
    if (state_.position().txid < frame.header->last()) break;
    unapplied_bytes_ -= frame.header->frame_bytes();
    unapplied_.pop_front();
    if (mark && state_.is_good()) on_mark_(*mark, apply_.freeze_now());
    if (since_turn < kTransactionsAtOnce) continue;
    since_turn = 0;
    co_await seams_.clock.after(std::chrono::nanoseconds(0));
  }
}

bool StateFollower::awaits_leader() const {
  return state_.is_good() && !unapplied_.empty() && !state_.may_apply(*unapplied_.front().header);
}

void StateFollower::hear(const std::vector<FrameView>& frames) {
  if (frames.empty()) return;
  committed_ = frames.back().header->last();
  // After a failure of apply() nothing leaves the list, and the oldest entry says enough.
  if (has_dropped_frames_ && !heard_.empty()) return;
  heard_.push_back({committed_, seams_.clock.now()});
}

void StateFollower::on_applied(const FrameHeader&, std::uint64_t) {
  while (!heard_.empty() && heard_.front().upto <= state_.position().txid) heard_.pop_front();
}

std::chrono::nanoseconds StateFollower::behind_for() const {
  return heard_.empty() ? std::chrono::nanoseconds(0) : seams_.clock.now() - heard_.front().at;
}

}  // namespace varve
