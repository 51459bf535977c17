// Until when writers may hold, by what this node answered them (protocol R36).
//
// Threads:   the event loop's.
// Invariant: rest() covers every hold that was given and not released, also those of the time
//            before this start.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/clock.h"
#include "journal/lease_times.h"
#include "varve/types.h"

namespace varve {

class GivenHolds {
 public:
  explicit GivenHolds(const Clock& clock)
      : clock_(clock), older_until_(clock.now() + longest(kHoldMax)) {}

  // A sign of life of this epoch's writer was read, and may be answered when this is true.
  // Precondition: no higher epoch is promised.
  bool give(Epoch epoch, std::chrono::nanoseconds hold = kHold) {
    if (epoch > epoch_) {
      older_until_ = std::max(older_until_, until_);
      epoch_ = epoch;
      released_ = false;
    }
    if (epoch < epoch_ || released_) return false;
    until_ = std::max(until_, clock_.now() + longest(hold));
    return true;
  }
  // The writer of that epoch will never hold again. What older ones were given stays.
  void release(Epoch epoch) {
    if (epoch != epoch_) return;
    until_ = std::chrono::nanoseconds(0);
    released_ = true;
  }
  // A new promise counts above a higher epoch that was only heard. After a split brain that one
  // may be of the other history, and no writer of this one would get an answer.
  void note_promise(Epoch epoch) {
    if (epoch >= epoch_) return;
    older_until_ = std::max(older_until_, until_);
    epoch_ = epoch;
    released_ = false;
  }

  bool is_released(Epoch epoch) const { return released_ && epoch == epoch_; }
  // To be asked after a promise was taken up: from then on no older writer is answered.
  std::chrono::nanoseconds rest() const {
    return std::max(std::max(older_until_, until_) - clock_.now(), std::chrono::nanoseconds(0));
  }

 private:
  const Clock& clock_;
  std::chrono::nanoseconds
      older_until_;  // of epochs below epoch_, and of the time before the start
  Epoch epoch_;
  std::chrono::nanoseconds until_{0};  // of epoch_
  bool released_ = false;              // epoch_
};

}  // namespace varve
