// Notices a standby that knows of committed transactions and does not get them: protocol R90.
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/patience.h"
#include "journal/wire/wire.h"

namespace varve {

class FollowingWatch {
 public:
  explicit FollowingWatch(const Clock& clock) : clock_(clock) {}

  // To be called several times in `stall_time`. `journal_has_more`: by what the journal has shown.
  void look(TxId applied, bool journal_has_more, const std::vector<wire::ReplicaInfo>& others,
            std::chrono::nanoseconds stall_time) {
    hear(others);
    const bool is_behind = journal_has_more || readable_ > applied;
    if (!is_behind || applied != applied_) {
      waiting_.reset();
      is_stalled_ = false;
    }
    applied_ = applied;
    if (!is_behind) return;
    if (!waiting_) waiting_.emplace(clock_, stall_time);
    is_stalled_ = is_stalled_ || waiting_->is_over();
  }

  bool is_stalled_at(TxId applied) const { return is_stalled_ && applied == applied_; }

 private:
  // Only the next writer may be able to tell that the last transactions of a dead one are
  // committed. So a txid counts when the furthest replica has gone beyond it.
  void hear(const std::vector<wire::ReplicaInfo>& others) {
    TxId furthest;
    for (const wire::ReplicaInfo& other : others)
      if (other.role != wire::ReplicaRole::kUnfit) furthest = std::max(furthest, other.applied);
    if (furthest != furthest_) readable_ = std::min(furthest_, furthest);
    furthest_ = furthest;
  }

  const Clock& clock_;
  TxId applied_;
  TxId furthest_;
  TxId readable_;
  std::optional<Patience> waiting_;  // at applied_
  bool is_stalled_ = false;
};

}  // namespace varve
