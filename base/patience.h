// How long to wait for others, in time that this process ran.
//
// The clock goes on while a machine is suspended or a process is stopped, and messages that came
// meanwhile stand unread in the sockets. So time is counted in short steps, and a step that took
// too long counts as a short one.
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/clock.h"
#include "base/task.h"
#include "base/tick.h"

namespace varve {

class Patience {
 public:
  Patience(const Clock& clock, std::chrono::nanoseconds time)
      : clock_(&clock),
        time_(time),
        longest_(std::max(time / 4, std::chrono::nanoseconds(1))),
        looked_(clock.now()) {}

  // Begins to count anew.
  void renew() {
    spent_ = std::chrono::nanoseconds(0);
    looked_ = clock_->now();
  }
  // To be called after each step(), or more often. Called less often, the patience lasts longer.
  bool is_over() {
    const auto now = clock_->now();
    const bool slept = now - looked_ > longest_;
    spent_ += std::min(now - looked_, longest_);
    looked_ = now;
    // What has come meanwhile is read first. After a second sleep in a row it ends all the same.
    const bool first_look = slept && !slept_;
    slept_ = slept;
    return !first_look && spent_ >= time_;
  }
  // How long to wait until the next call of is_over().
  std::chrono::nanoseconds step() const {
    const auto longest = std::max(time_ / 8, std::chrono::nanoseconds(1));
    return spent_ < time_ ? std::min(longest, time_ - spent_) : longest;
  }

 private:
  const Clock* clock_;
  std::chrono::nanoseconds time_;
  std::chrono::nanoseconds longest_;  // of the time between two looks no more counts
  std::chrono::nanoseconds looked_;
  std::chrono::nanoseconds spent_{0};
  bool slept_ = false;
};

// Resolves when `time` has passed while this process ran. Precondition: the clock outlives it.
inline Task<void> run_out(Clock& clock, std::chrono::nanoseconds time) {
  Patience patience(clock, time);
  do {
    co_await at_tick_within(clock, patience.step());
  } while (!patience.is_over());
}

}  // namespace varve
