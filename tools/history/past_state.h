// Brings a state machine to a moment of the past: an image, then the log behind it.
//
// It applies transactions as a replica does. So a repeated numbered transaction has no effect
// (R43), and neither has one that a later record skips (R49).
//
// Threads: the event loop's.
// Errors:  after an error the state machine may hold anything.
#pragma once

#include <functional>

#include "library/state/apply/live_state.h"
#include "tools/history/kept_history.h"

namespace varve {

// kForeign when another kind of state machine has written the log.
Result<void> check_machine_fits(const KeptHistory& history, const StateMachine& machine);

class PastState {
 public:
  enum class Base : std::uint8_t { kOldest, kNewest };
  using Applied = std::function<void(const FrameHeader&, const TransactionCursor&)>;

  // Both outlive it.
  PastState(KeptHistory& history, StateMachine& machine, TxId target)
      : history_(history), live_(machine), target_(target) {}

  // Loads a state from which the log leads to the target, and returns its txid; 0 is the empty
  // state. A damaged image is a problem of the viewer, and the next one is tried.
  Task<Result<TxId>> load(Base base);
  // Applies the log up to the target. Calls `applied` after each transaction that is not skipped,
  // also after a control record: an upgrade changes the state too.
  Task<Result<void>> advance(Applied applied = nullptr);

  // Before load(): advance() applies the target even if a record skips it, and a debugger stops
  // just before that.
  void debug_target() { debugs_target_ = true; }

  // Within a frame the log has no digest: the point's digest is zero there.
  const ImagePoint& point() const { return point_; }
  std::function<void(ImageSink&)> freeze() { return live_.freeze(); }

 private:
  Task<Result<void>> load_image(std::string name);
  Result<bool> take(const FrameView& frame, const Applied& applied);
  Result<void> apply(const FrameHeader& header, const TransactionCursor& transaction,
                     const Applied& applied);

  KeptHistory& history_;
  LiveState live_;
  const TxId target_;
  bool debugs_target_ = false;
  ImagePoint point_;
};

}  // namespace varve
