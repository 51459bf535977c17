// Tells whether a copy lags behind the commits, by what the replicas report to have applied. So a
// copy knows of its lag also while no writer reaches it (protocol R164).
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>

#include "journal/node/copy/node_status.h"
#include "varve/types.h"

namespace varve {

class LagWatch {
 public:
  explicit LagWatch(std::chrono::nanoseconds now) : opened_at_(now) {}

  // `end` is that of the copy.
  void hear(TxId applied, TxId end, std::chrono::nanoseconds now) {
    if (end < awaited_) return;
    awaited_ = std::max(awaited_, applied);
    awaited_since_ = now;
  }
  // A copy that has just been opened gets no time, because it may have missed any change of
  // members.
  bool is_behind(TxId end, std::chrono::nanoseconds now) const {
    return end < awaited_ &&
           (now - awaited_since_ >= kHangTime || awaited_since_ < opened_at_ + kHangTime);
  }

 private:
  const std::chrono::nanoseconds opened_at_;
  TxId awaited_;
  std::chrono::nanoseconds awaited_since_{0};
};

}  // namespace varve
