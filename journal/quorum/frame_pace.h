// How soon a frame that is not full may follow the frames under way: protocol R77. A plain value.
//
// A commit waits for the network and for the disks. The time of the disks is better spent on
// filling the next frame. The time of the network is not, because the nodes are idle in it.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace varve {

class FramePace {
 public:
  // Of a sign of life to a majority. No disk has a part in it.
  void note_round_trip(std::chrono::nanoseconds time) {
    shortest_ = std::min(shortest_, time);
    if (++samples_ < span_) return;
    round_trip_ = std::min(shortest_before_, shortest_);
    shortest_before_ = shortest_;
    shortest_ = kUnknown;
    samples_ = 0;
    span_ = kSpan;
  }

  // nullopt: the nodes are near, and the frame waits until those under way are committed.
  std::optional<std::chrono::nanoseconds> gap() const {
    const std::chrono::nanoseconds round_trip = std::min(round_trip_, shortest_);
    if (round_trip < kFarMin) return std::nullopt;
    return std::max(round_trip / kFramesInRoundTrip, kGapMin);
  }

 private:
  static constexpr std::chrono::nanoseconds kUnknown = std::chrono::nanoseconds::max();
  static constexpr std::chrono::nanoseconds kFarMin = std::chrono::milliseconds(1);
  static constexpr std::chrono::nanoseconds kGapMin = std::chrono::microseconds(500);
  static constexpr int kFramesInRoundTrip = 16;
  // Busy machines lengthen most round trips, so the shortest one of the last two spans counts.
  static constexpr unsigned kSpan = 32;
  static constexpr unsigned kFirstSpan = 4;

  unsigned span_ = kFirstSpan;
  unsigned samples_ = 0;                          // in this span
  std::chrono::nanoseconds shortest_ = kUnknown;  // of these
  std::chrono::nanoseconds shortest_before_ = kUnknown;
  std::chrono::nanoseconds round_trip_{0};  // as of the end of the last span
};

}  // namespace varve
