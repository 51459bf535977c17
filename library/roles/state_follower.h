// A standby at work: applies committed frames as they come, with the code of the active replica.
//
// Owns:      the frames that were read and are not applied yet.
// Threads:   the event loop's.
// Errors:    of run(): those of the reader. When apply() throws, the follower only looks for the
//            record that skips the transaction. A state that has undone the transaction then goes
//            on. Any other state is forgotten, for it must be made anew (protocol R49, R153).
// Invariant: a frame is applied whole, unless apply() throws in it. A frame of another build's
//            leader waits until the log shows that this leader has applied it (R170).
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <deque>
#include <functional>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "editlog/segment/frame_reader.h"
#include "library/state/apply/apply_queue.h"
#include "library/state/apply/live_state.h"

namespace varve {

class StateFollower final : private ApplyQueue::Listener {
 public:
  // Hears of each checkpoint mark, with the state as of it.
  using OnMark = std::function<void(const CheckpointMark&, FrozenState)>;

  // `reader` gives what is committed behind state.position(). The others outlive the follower.
  StateFollower(Seams seams, const Journal& journal, kj::Own<FrameReader> reader, LiveState& state,
                OnMark on_mark);
  ~StateFollower() noexcept(false) {}

  // Resolves when the state must be made anew, or its frames must be read again, or with the
  // reader's error.
  Task<Result<void>> run();
  // Resolves when no frame is half applied; run() does nothing more then, and never resolves.
  kj::Promise<void> stop();

  // The highest txid that is known to be committed.
  TxId committed() const { return committed_; }
  // The next frame waits for the word of its leader.
  bool awaits_leader() const;
  // For how long the oldest transaction is known that is committed and not applied; 0: none is.
  std::chrono::nanoseconds behind_for() const;

 private:
  struct Heard {
    TxId upto;
    std::chrono::nanoseconds at;
  };

  void hear(const std::vector<FrameView>& frames);
  Task<bool> take(std::vector<FrameView> frames);
  Task<void> apply_unapplied();

  // ApplyQueue::Listener
  void on_slice() override {}
  void on_applied(const FrameHeader&, std::uint64_t) override;
  void on_left(std::uint64_t) override {}
  void on_idle() override { applied_.raise(); }

  Seams seams_;
  kj::Own<FrameReader> reader_;
  LiveState& state_;
  const OnMark on_mark_;
  TxId committed_;
  std::deque<Heard> heard_;  // and not applied
  std::deque<FrameView> unapplied_;  // they wait for a skip, or for the word of their leader
  std::uint64_t unapplied_bytes_ = 0;
  bool has_dropped_frames_ = false;
  bool taking_ = false;      // frames are being applied
  bool stopping_ = false;
  Signal applied_;
  Signal between_;  // taking_ fell
  ApplyQueue apply_;
};

}  // namespace varve
