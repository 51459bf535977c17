// How a node keeps its copies whole.
#pragma once

#include <chrono>
#include <cstdint>

namespace varve {

struct RepairOptions {
  std::chrono::nanoseconds retry = std::chrono::seconds(2);     // between looks at the damage
  std::chrono::nanoseconds patience = std::chrono::seconds(5);  // for an answer of a peer
  std::uint64_t scrub_bytes_per_second = 8u << 20;              // 0: no scrub
  // From the end of one scrub to the next.
  std::chrono::nanoseconds scrub_interval = std::chrono::hours(24);
};

}  // namespace varve
