// A standby at work: applies committed frames as they come, with the code of the active replica.
//
// Owns:      the frames that were read and are not applied yet.
// Threads:   the event loop's.
// Errors:    of run(): those of the reader. When apply() throws, the follower only looks for the
//            record that skips the transaction. At such a record the state is forgotten, for it
//            must be made anew without the transaction (protocol R49).
// Invariant: a frame is applied whole, or not at all.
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
#include "library/state/apply_queue.h"
#include "library/state/live_state.h"

namespace varve {

class StateFollower final : private ApplyQueue::Listener {
 public:
  // Hears of each checkpoint mark, with the state as of it.
  using OnMark = std::function<void(const CheckpointMark&, FrozenState)>;

  // `reader` gives what is committed behind state.position(). The others outlive the follower.
  StateFollower(Seams seams, const Journal& journal, kj::Own<FrameReader> reader, LiveState& state,
                OnMark on_mark);
  ~StateFollower() noexcept(false) {}

  // Resolves when a record says that the state must be made anew, or with the reader's error.
  Task<Result<void>> run();
  // Resolves when no frame is half applied; run() does nothing more then, and never resolves.
  kj::Promise<void> stop();

  // The highest txid that is known to be committed.
  TxId committed() const { return committed_; }
  // For how long the oldest transaction is known that is committed and not applied; 0: none is.
  std::chrono::nanoseconds behind_for() const;

 private:
  struct Heard {
    TxId upto;
    std::chrono::nanoseconds at;
  };

  void hear(const std::vector<FrameView>& frames);
  Task<bool> take(std::vector<FrameView> frames);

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
  bool taking_ = false;      // frames are being applied
  bool stopping_ = false;
  Signal applied_;
  Signal between_;  // taking_ fell
  ApplyQueue apply_;
};

}  // namespace varve
