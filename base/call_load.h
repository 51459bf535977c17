// How a port or a queue keeps its callers waiting. Leases do not run out meanwhile (protocol R107).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace varve {

struct CallLoad {
  std::chrono::nanoseconds oldest_age{0};  // of those who wait now
  std::uint64_t turned_away = 0;           // so far, for want of time or room
  // Of the second oldest call in progress, which may wait for a lock that the oldest one holds.
  std::chrono::nanoseconds overlap_age{0};

  CallLoad& operator+=(const CallLoad& other) {
    oldest_age = std::max(oldest_age, other.oldest_age);
    overlap_age = std::max(overlap_age, other.overlap_age);
    turned_away += other.turned_away;
    return *this;
  }
};

}  // namespace varve
