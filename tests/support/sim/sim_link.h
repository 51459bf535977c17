// Delay and bandwidth between two hosts, in one direction.
#pragma once

#include <chrono>
#include <cstdint>

namespace varve {

struct SimDelay {
  std::chrono::nanoseconds shortest{0};
  std::chrono::nanoseconds longest{0};
};

struct SimLink {
  SimDelay delay;
  // The most bytes of one connection that are sent and not yet read. A write waits for room. At
  // least 1.
  std::uint64_t window_bytes = 256 << 10;
  std::uint64_t bytes_per_second = 0;  // of all connections together; 0: no limit
  // The chance that a piece arrives in two parts, and each part again.
  unsigned split_percent = 0;
  // The chance that a packet is lost. It is sent again after 200 ms, then after 400 ms, and so on.
  unsigned loss_percent = 0;
};

}  // namespace varve
