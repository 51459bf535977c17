// Detects a stalled standby: one that knows of committed transactions, and has applied none for
// `stall_time` (protocol R90). The standby knows of such transactions from its journal, or from the
// progress of the other replicas. A timer runs while the standby is behind, and any progress resets
// it.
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

class StallDetector {
 public:
  explicit StallDetector(const Clock& clock) : clock_(clock) {}

  // Call several times per `stall_time`. `journal_has_more`: the journal has reported committed
  // transactions above `applied`.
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
  // Updates readable_, the txid that this standby should be able to reach. The last transactions of
  // a dead writer may stay unreadable until the next writer confirms that they are committed. So a
  // txid counts only when the furthest replica has advanced beyond it.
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
  std::optional<Patience> waiting_;  // runs while the standby is behind and stays at applied_
  bool is_stalled_ = false;
};

}  // namespace varve
