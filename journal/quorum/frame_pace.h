// Decides how soon a partial frame may follow the frames in flight. On a link with a round trip of
// 1 ms or more, the frame follows after a sixteenth of the round trip. On a shorter link it waits
// until the frames in flight are committed (R77). A plain value.
//
// A commit waits for the network and for the disks. While the disks are busy, it is better to keep
// filling the next frame. While frames travel, the nodes are idle and could take another frame.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

namespace varve {

class FramePace {
 public:
  // `time`: the round trip of a heartbeat to a majority, which includes no disk write.
  void note_round_trip(std::chrono::nanoseconds time) {
    shortest_ = std::min(shortest_, time);
    if (++samples_ < span_) return;
    round_trip_ = std::min(shortest_before_, shortest_);
    shortest_before_ = shortest_;
    shortest_ = kUnknown;
    samples_ = 0;
    span_ = kSpan;
  }

  // The minimum time between a frame and the next partial one. nullopt: the nodes are near, and a
  // partial frame waits until the frames in flight are committed.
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
  // The number of samples in a span. Busy machines lengthen most round trips, so the shortest
  // sample of the last two spans counts.
  static constexpr unsigned kSpan = 16;
  static constexpr unsigned kFirstSpan = 4;

  unsigned span_ = kFirstSpan;
  unsigned samples_ = 0;                          // in this span
  std::chrono::nanoseconds shortest_ = kUnknown;  // in this span
  std::chrono::nanoseconds shortest_before_ = kUnknown;
  std::chrono::nanoseconds round_trip_{0};  // as of the end of the last span
};

}  // namespace varve
