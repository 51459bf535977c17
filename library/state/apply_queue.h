// Committed frames on their way into the state machine. They are applied in order and in slices, so
// that the loop sees the disk, the network and the queue in between.
//
// Owns:      the frames not yet applied, with the completions of their transactions; the questions
//            for a frozen state that wait for the end of a frame.
// Threads:   the event loop's.
// Errors:    when apply() throws nothing is applied any more, and no state is frozen: broken() says
//            why. Completions then fail with kOutcomeUnknown and a ticket.
// Invariant: completions fire in txid order.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "checkpointer/checkpointer.h"
#include "editlog/segment/frame_reader.h"
#include "journal/journal.h"
#include "library/state/live_state.h"
#include "library/state/user_completion.h"

namespace varve {

struct ApplyOptions {
  // A frame is applied at once, before anything else is done, when it has at most this many
  // transactions ...
  std::size_t soon_transactions = 128;
  // ... and will take at most this long.
  std::chrono::nanoseconds soon_for{50'000};
};

class ApplyQueue {
 public:
  // Hears what becomes of the frames. Each function may add frames.
  class Listener {
   public:
    // Some transactions of a frame are applied; the others follow when the loop had its turn.
    virtual void on_slice() = 0;
    // `bytes` as given to add().
    virtual void on_applied(const FrameHeader& frame, std::uint64_t bytes) = 0;
    // apply() threw, at a transaction of this frame or before it.
    virtual void on_left(std::uint64_t bytes) = 0;
    // Nothing is left to be applied.
    virtual void on_idle() = 0;

   protected:
    ~Listener() = default;
  };

  // `journal` is what images of the state belong to. All outlive the queue.
  ApplyQueue(Seams seams, LiveState& state, const Journal& journal, Listener& listener,
             ApplyOptions options = {})
      : seams_(seams), state_(state), journal_(journal), listener_(listener), options_(options) {}
  KJ_DISALLOW_COPY(ApplyQueue);

  // A frame that is committed, the next one of the log. `completions`: one for each transaction, or
  // none. Nothing is applied before start(). True: all of it will likely be applied before
  // start() returns.
  bool add(FrameView frame, std::vector<UserCompletion> completions, std::uint64_t bytes);
  void start();

  // Nothing is waiting, nothing is being applied.
  bool idle() const { return waiting_.empty() && !running_; }
  bool has_waiting() const { return !waiting_.empty(); }
  // Why nothing is applied any more.
  const std::optional<Error>& broken() const { return broken_; }

  // The state at the end of a frame: at once, or when the one being applied is done.
  kj::Promise<Result<FrozenState>> freeze();
  // The same at once. Precondition: no frame is half applied, and !broken().
  FrozenState freeze_now();

 private:
  struct Waiting {
    FrameView frame;
    std::vector<UserCompletion> completions;
    std::uint64_t bytes = 0;
    bool at_once = false;  // before anything else is written
  };

  bool soon_applied() const;
  Task<void> run();
  void apply_slice(const Waiting& frame, TransactionCursor& cursor, std::size_t& index);
  kj::Promise<void> end_slice(bool leads);
  void note_failure();
  void leave(const Waiting& frame, std::size_t index);
  void finish(const Waiting& frame);

  Seams seams_;
  LiveState& state_;
  const Journal& journal_;
  Listener& listener_;
  const ApplyOptions options_;
  std::deque<Waiting> waiting_;
  bool running_ = false;
  double cost_ = 0;  // ns for each transaction, a moving average
  std::chrono::nanoseconds busy_for_{0};  // since the last end of a slice
  std::optional<Error> broken_;
  std::vector<kj::Own<kj::PromiseFulfiller<Result<FrozenState>>>> freezing_;
  kj::Promise<void> task_ = nullptr;
};

}  // namespace varve
