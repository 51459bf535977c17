// The machine's clocks.
#pragma once

#include <kj/timer.h>

#include <atomic>

#include "base/clock.h"
#include "base/real/loop_mailbox.h"

namespace varve {

// Clock::since_boot() of this machine, for those who have no Clock. Any thread.
std::chrono::nanoseconds time_since_boot();

class RealClock final : public Clock {
 public:
  RealClock(LoopMailbox& mailbox, kj::Timer& timer) : mailbox_(mailbox), timer_(timer) {}

  std::chrono::nanoseconds now() const override;
  std::chrono::nanoseconds since_boot() const override { return time_since_boot(); }
  std::uint64_t wall_us() const override;
  kj::Promise<void> after(std::chrono::nanoseconds delay) override;
  // For a user's test: wall_us() is this far ahead from now on.
  void set_wall_ahead(std::chrono::microseconds ahead) { wall_ahead_ = ahead; }

 private:
  LoopMailbox& mailbox_;
  kj::Timer& timer_;
  std::atomic<std::chrono::microseconds> wall_ahead_{};
};

}  // namespace varve
