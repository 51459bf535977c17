// Whether a writer lives, as far as this node can know. While one does, no other gets a promise
// without force (protocol R33). It lives until the node has heard nothing of it for a whole lease,
// or shortly after its connection has ended.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/lease_times.h"
#include "varve/types.h"

namespace varve {

// Until when writers may hold, by what this node answered them (protocol R36).
//
// Threads:   the event loop's.
// Invariant: rest() covers every hold that was given and not released, also those of the time
//            before this start.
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

class WriterLease {
 public:
  // `may_live`: the copy has promised an epoch before this start, and its writer may live.
  // `is_busy`: the promise of a candidate waits for the disk. `changed`: lives() is another
  // now. `time`: the journal's lease as it is now. The clock outlives it.
  WriterLease(Clock& clock, bool may_live, std::function<bool()> is_busy,
              std::function<void()> changed, std::function<std::chrono::nanoseconds()> time);
  ~WriterLease() noexcept(false) {}
  KJ_DISALLOW_COPY(WriterLease);

  bool lives() const { return lives_; }
  std::chrono::nanoseconds time() const { return time_(); }

  // A message of the reigning writer was read.
  void hear();
  // The same, unless that writer has given up. On a bad link its release overtakes other messages.
  void hear(Epoch epoch) {
    if (!holds_.is_released(epoch)) hear();
  }
  // Its connection has ended.
  void disconnect();
  // A promise was taken up. Its candidate has a short lease, in which it may become the writer.
  void expect();
  // The promise is durable now. The time of the sync does not count against the candidate.
  void prolong_candidacy();
  // It does not lead any more, and said so.
  void end();
  // Whether a candidate without force gets no promise. Of two that stand at the same moment the
  // second one does: its higher epoch wins.
  bool forbids() const;
  // A candidate has a promise, and was not heard as the writer yet.
  bool expects_candidate() const { return expected_.has_value(); }

  GivenHolds& holds() { return holds_; }

 private:
  Task<void> watch();
  void set(bool lives);

  Clock& clock_;
  const std::function<bool()> is_busy_;
  const std::function<void()> changed_;
  const std::function<std::chrono::nanoseconds()> time_;
  bool lives_;
  std::chrono::nanoseconds until_;                    // by what was heard
  std::uint64_t heard_ = 0;                           // messages
  std::optional<std::chrono::nanoseconds> expected_;  // since then; nullopt: the writer was heard
  GivenHolds holds_;
  Signal news_;  // until_ is earlier, or lives_ is another
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
