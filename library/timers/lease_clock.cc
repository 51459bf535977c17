#include "library/timers/lease_clock.h"

#include <algorithm>
#include <utility>

#include "library/timers/wait_causes.h"

namespace varve {
namespace {

// With a longer time between two looks the process has stood still.
constexpr LeaseClock::Time kLookGapMax = 4 * LeaseClock::kLookInterval;
constexpr LeaseClock::Time kRestartAfter = kLongWait;

}  // namespace

LeaseClock::Reading LeaseClock::read() {
  const std::scoped_lock lock(mutex_);
  return {counted_ + std::min(clock_.since_boot() - looked_at_, kLookGapMax), floor_.restarts};
}

std::optional<LeaseClock::Reading> LeaseClock::read_to_renew() {
  if (holds()) return read();
  const std::scoped_lock lock(mutex_);
  has_held_ = false;
  return std::nullopt;
}

// A crowd can also queue where no replica sees it, as at a balancer. If one worker has nearly been
// too late, others may still be on their way.
void LeaseClock::note_return(Time duration) {
  const std::scoped_lock lock(mutex_);
  if (counted_ > floor_.time + (duration * 3 / 4)) has_late_return_ = true;
}

std::optional<LeaseClock::Time> LeaseClock::look(const CallLoad& calls, Time election_timeout) {
  const std::scoped_lock lock(mutex_);
  const Time now = clock_.since_boot();
  const Time gap = now - std::exchange(looked_at_, now);
  const bool has_refused = std::exchange(has_late_return_, false) ||
                           turned_away_.value_or(calls.turned_away) != calls.turned_away;
  turned_away_ = calls.turned_away;
  const bool had_held = std::exchange(has_held_, holds());
  const Time before = counted_;
  if (had_held && has_held_) counted_ += std::min(gap, kLookGapMax);
  if (has_refused || std::max(gap, calls.oldest_age) >= kRestartAfter)
    free_since_ = counted_ + election_timeout;
  if (had_held && has_held_) {
    interrupted_for_ = {};
    // The loop has read its sockets since the last look, so the calls of that time have arrived.
    return before - std::max(std::min(calls.oldest_age, kRestartAfter),
                             std::min(calls.overlap_age, kDelayMax));
  }
  interrupted_for_ += gap;
  if (floor_.restarts == 0) {
    // Clients have had the time before the leader lease to find this leader.
    if (has_held_) floor_ = {counted_ + std::max(election_timeout - interrupted_for_, Time(0)), 1};
  } else if (interrupted_for_ >= kRestartAfter) {
    floor_ = {counted_ + election_timeout, floor_.restarts + 1};
  }
  return std::nullopt;
}

LeaseClock::Time LeaseClock::end_of(Time due, Time duration) const {
  return free_since_ ? std::clamp(*free_since_ + duration, due, due + kDelayMax) : due;
}

void LeaseClock::advance(Time by) {
  const std::scoped_lock lock(mutex_);
  counted_ += by;
}

}  // namespace varve
