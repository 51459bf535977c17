#include "base/real/real_clock.h"

#include <time.h>

#include <algorithm>

#include "base/check.h"
#include "base/real/behind_ready.h"

namespace varve {

std::chrono::nanoseconds time_since_boot() {
  timespec now{};
  CHECK(clock_gettime(CLOCK_BOOTTIME, &now) == 0);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

std::chrono::nanoseconds RealClock::now() const {
  return std::chrono::steady_clock::now().time_since_epoch();
}

std::uint64_t RealClock::wall_us() const {
  auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(since_1970).count() +
      wall_ahead_.load().count());
}

// Counts from now(), not from timer_.now(), which stands still while the loop works.
kj::Promise<void> RealClock::after(std::chrono::nanoseconds delay) {
  // Behind what other threads have posted; a timer would run before it.
  if (delay.count() <= 0) return mailbox_.yield();
  kj::TimePoint now = kj::systemPreciseMonotonicClock().now();
  return behind_ready(timer_.atTime(now + delay.count() * kj::NANOSECONDS));
}

}  // namespace varve
