#include "editlog/segment/background_pace.h"

#include <algorithm>

namespace varve {
namespace {

constexpr std::chrono::milliseconds kTakeoverTime{50};
constexpr std::chrono::milliseconds kLoadWindow{100};
// A log is busy when it takes the bytes of this many steps in one window: 10 MiB/s by default.
constexpr std::uint64_t kBusySteps = 8;
constexpr int kRestPerStep = 3;

}  // namespace

void BackgroundPace::note_append(std::uint64_t bytes) {
  const auto now = clock_.now();
  in_use_until_ = now + kLoadWindow;
  if (now >= window_end_) {
    window_end_ = in_use_until_;
    window_bytes_ = 0;
  }
  appended_bytes_ += bytes;
  window_bytes_ += bytes;
  if (window_bytes_ >= kBusySteps * step_bytes_) busy_until_ = in_use_until_;
}

void BackgroundPace::note_takeover() {
  takeover_until_ = clock_.now() + kTakeoverTime;
}

Task<void> BackgroundPace::rest(std::chrono::nanoseconds& began, std::function<Urgency()> urgency) {
  const auto rested = now() + kRestPerStep * (now() - began);
  for (Urgency is = urgency(); is != Urgency::kAwaited; is = urgency()) {
    auto until = takeover_until_;
    if (is <= Urgency::kGentle) until = std::max(until, std::min(rested, in_use_until_));
    if (is == Urgency::kSpare) until = std::max(until, busy_until_);
    const auto left = until - now();
    if (left.count() <= 0) break;
    co_await changed_.wait().exclusiveJoin(clock_.after(left));
  }
  began = now();
}

Task<void> BackgroundPace::when_calm(std::function<bool()> may_wait) {
  const std::function<Urgency()> urgency = [&may_wait] {
    return may_wait() ? Urgency::kSpare : Urgency::kAwaited;
  };
  auto began = now();
  co_await rest(began, urgency);
}

}  // namespace varve
