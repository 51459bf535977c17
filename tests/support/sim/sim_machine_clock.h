// The clock of one machine among several: it starts anywhere, may run faster or slower than the
// world's, and its timers may fire late.
#pragma once

#include <algorithm>

#include "base/clock.h"
#include "tests/support/sim/sim_clock.h"

namespace varve {

class SimMachineClock final : public Clock {
 public:
  SimMachineClock(SimClock& world, std::chrono::nanoseconds start) : world_(world), start_(start) {}

  std::chrono::nanoseconds now() const override {
    return start_ + std::max(passed(), spent_until_);
  }
  std::uint64_t wall_us() const override;
  kj::Promise<void> after(std::chrono::nanoseconds delay) override;

  // How much faster than the world's clock it runs from now on, in millionths; slower when
  // negative. Also for timers that run already. Precondition: above -1,000,000.
  void set_rate_ppm(std::int64_t ppm);
  // By the world's clock; from now on, also for timers that run.
  void set_timers_late(std::chrono::nanoseconds late) { timers_late_ = late; }
  // As if it had started so much earlier. Precondition: no timer runs.
  void jump(std::chrono::nanoseconds by) { start_ += by; }
  // The clock goes ahead within one event, and then stands until the world has caught up. Returns
  // how far it is ahead.
  std::chrono::nanoseconds spend(std::chrono::nanoseconds time) {
    spent_until_ = std::max(passed(), spent_until_) + time;
    return spent_until_ - passed();
  }
  void jump_wall(std::chrono::microseconds by) { wall_offset_ += by; }
  // As when the process is stopped: time goes on, and timers that are due wait for resume().
  void suspend();
  void resume();
  bool is_suspended() const { return resumed_fulfiller_.get() != nullptr; }

 private:
  kj::Promise<void> when_awake();
  std::chrono::nanoseconds passed() const;
  kj::Promise<void> until(std::chrono::nanoseconds moment);

  SimClock& world_;
  std::chrono::nanoseconds start_;
  std::chrono::nanoseconds spent_until_{0};
  std::int64_t rate_ppm_ = 0;
  std::chrono::nanoseconds rate_since_{0};  // of the world's clock
  std::chrono::nanoseconds passed_then_{0};
  std::chrono::nanoseconds timers_late_{0};
  std::chrono::microseconds wall_offset_{0};
  kj::Own<kj::PromiseFulfiller<void>> resumed_fulfiller_;  // null: it is awake
  kj::ForkedPromise<void> resumed_ = nullptr;
};

}  // namespace varve
