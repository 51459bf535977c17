// Whether the writer of a reign may act on the outside world. While it is true no later writer can
// be told the same of itself (protocol R35 to R37).
//
// Threads: holds(), over() and from() are any thread's; the rest is the event loop's.
// Times:   of Clock::since_boot().
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace varve {

class ReignHold {
 public:
  // `from`: when all that older writers were told is over.
  explicit ReignHold(std::chrono::nanoseconds from) : from_(from) {}

  bool holds(std::chrono::nanoseconds now) const {
    return from_ <= now && now.count() < until_.load(std::memory_order_acquire);
  }
  // It will never hold again.
  bool over() const { return over_.load(std::memory_order_acquire); }
  std::chrono::nanoseconds from() const { return from_; }
  std::chrono::nanoseconds until() const {
    return std::chrono::nanoseconds(until_.load(std::memory_order_acquire));
  }

  // May also be earlier than before.
  void set_until(std::chrono::nanoseconds until) {
    if (!over()) until_.store(until.count(), std::memory_order_release);
  }
  // For good.
  void end() {
    over_.store(true, std::memory_order_release);
    until_.store(0, std::memory_order_release);
  }

 private:
  const std::chrono::nanoseconds from_;
  std::atomic<std::int64_t> until_{0};
  std::atomic<bool> over_{false};
};

}  // namespace varve
