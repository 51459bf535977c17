// The newest durable frames of one copy, kept in memory for its followers; and the signal that
// tells them of more.
//
// Owns:      the frames, while there are followers.
// Threads:   the event loop's.
// Bounds:    4 MiB of frames.
// Invariant: each frame follows the one before it in the log.
#pragma once

#include <kj/async.h>

#include <cstdint>
#include <deque>
#include <vector>

#include "base/signal.h"
#include "editlog/format/frame.h"
#include "varve/types.h"

namespace varve {

class RecentFrames {
 public:
  RecentFrames() = default;
  KJ_DISALLOW_COPY(RecentFrames);

  void add_follower() { ++followers_; }
  void remove_follower();
  std::uint64_t followers() const { return followers_; }

  // The log has grown by these frames.
  void keep(const std::vector<FramePtr>& frames);
  // The log does not go on behind these frames any more.
  void forget();
  // The frames right behind `after`, up to `committed`. Empty when the next one is not in memory.
  std::vector<FramePtr> after(const LogPosition& after, TxId committed) const;

  // Resolves at the next rise(): more is committed, or the log was replaced.
  kj::Promise<void> when_risen() { return risen_.wait(); }
  void rise() { risen_.raise(); }

 private:
  std::uint64_t followers_ = 0;
  std::deque<FramePtr> frames_;
  std::uint64_t bytes_ = 0;
  Signal risen_;
};

}  // namespace varve
