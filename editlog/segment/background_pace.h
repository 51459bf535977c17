// Says when the disk work in the background of a log may take its next step: filling a new segment
// file, or freeing the unused space of an old one. An append waits for at most one such step.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "base/signal.h"
#include "base/task.h"

namespace varve {

enum class Urgency : std::uint8_t {
  kSpare,    // as kGentle, and it stands still while the log is busy
  kGentle,   // it takes a quarter of the disk's time while appends come
  kBehind,   // it rests only for a takeover
  kAwaited,  // somebody waits for its end: it never rests
};

class BackgroundPace {
 public:
  BackgroundPace(Clock& clock, std::uint64_t step_bytes) : clock_(clock), step_bytes_(step_bytes) {}

  void note_append(std::uint64_t bytes);
  // A new writer is on its way. The next syncs decide how long nobody can write.
  void note_takeover();
  // Some work has become more urgent.
  void look_again() { changed_.raise(); }

  std::uint64_t step_bytes() const { return step_bytes_; }
  std::uint64_t appended_bytes() const { return appended_bytes_; }
  bool is_idle() const { return clock_.now() >= in_use_until_; }
  bool is_busy() const { return clock_.now() < busy_until_; }
  std::chrono::nanoseconds now() const { return clock_.now(); }

  // Rests behind a step that began at `began`. Sets `began` to the beginning of the next step.
  Task<void> rest(std::chrono::nanoseconds& began, std::function<Urgency()> urgency);
  // Puts work off until the log is not busy, or until `may_wait` says no (see look_again()).
  Task<void> when_calm(std::function<bool()> may_wait);

 private:
  Clock& clock_;
  const std::uint64_t step_bytes_;
  std::uint64_t appended_bytes_ = 0;
  std::uint64_t window_bytes_ = 0;  // appended in the window of time that ends at window_end_
  std::chrono::nanoseconds window_end_{0};
  std::chrono::nanoseconds in_use_until_{0};
  std::chrono::nanoseconds busy_until_{0};
  std::chrono::nanoseconds takeover_until_{0};
  Signal changed_;
};

}  // namespace varve
