// Measures how long a writer's frames wait for their commit. The writer calls look() regularly with
// its oldest uncommitted frame. The watch adds up the waiting time of that frame, and of all frames
// in spans of two seconds. A plain value.
//
// Times: sums of the steps passed to look(), so the time of a suspended process does not count.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "varve/types.h"

namespace varve {

class CommitWatch {
 public:
  void note_commit(std::uint64_t frame_bytes) {
    ++span_.frames;
    span_.bytes += frame_bytes;
  }
  // `oldest`: the end of the oldest frame that is not committed; 0: there is none.
  void look(std::chrono::nanoseconds step, TxId oldest) {
    const bool waits = oldest.value > 0;
    waited_ = waits && oldest == awaited_ ? waited_ + step : std::chrono::nanoseconds(0);
    awaited_ = oldest;
    span_.time += step;
    if (waits) span_.waiting += step;
    if (span_.time < kSpan) return;
    last_ = span_;
    span_ = Span();
  }

  TxId awaited() const { return awaited_; }
  // How long the frame awaited() has been waiting.
  std::chrono::nanoseconds waited() const { return waited_; }
  // The mean wait per frame in the last complete span. 0 if the writer committed kBusyBytes or more
  // in that span: then its own frames may fill the link, and a long wait proves no fault.
  std::chrono::nanoseconds usual_wait() const {
    if (last_.bytes >= kBusyBytes) return std::chrono::nanoseconds(0);
    return last_.waiting / std::max<std::int64_t>(last_.frames, 1);
  }

 private:
  static constexpr std::chrono::nanoseconds kSpan = std::chrono::seconds(2);
  static constexpr std::uint64_t kBusyBytes = 1u << 20;

  struct Span {
    std::chrono::nanoseconds time{0};
    std::chrono::nanoseconds waiting{0};
    std::int64_t frames = 0;
    std::uint64_t bytes = 0;
  };

  TxId awaited_;
  std::chrono::nanoseconds waited_{0};
  Span span_;
  Span last_;
};

}  // namespace varve
