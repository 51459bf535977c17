// Committed frames on their way into the state machine. They are applied in order and in slices, so
// that the loop sees the disk, the network and the queue in between.
//
// Owns:      the frames not yet applied, with the completions of their transactions; the questions
//            for a frozen state that wait for the end of a frame.
// Threads:   the event loop's.
// Errors:    a leader skips a transaction that the state has undone, and holds all later answers
//            back until that record is committed (protocol R152). After any other failure nothing
//            is applied any more, and no state is frozen: broken() says why. Completions then fail
//            with kOutcomeUnknown and a ticket.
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
#include "library/state/apply/live_state.h"
#include "library/state/submit/user_completion.h"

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

    // The rest is a leader's.
    virtual bool leads() const { return false; }
    // Resolves with the txid of the record, when that is committed.
    virtual kj::Promise<Result<TxId>> append_skip(const Skip& /*skip*/) { return kj::NEVER_DONE; }
    // Resolves when that is known, or when the standbys have been silent for too long (R172).
    virtual kj::Promise<bool> has_standby_applied(TxId /*txid*/) { return false; }
    // An image may be made of the state as it is now.
    virtual void on_frozen() {}
    // Whether the program takes views. Then publish_view() comes before the answers (R160).
    virtual bool has_viewers() const { return false; }
    virtual void publish_view() {}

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

  // The state has got past its failure. Add its frame again.
  void resume() { broken_.reset(); }
  // A freeze waits for the records of skips, so more transactions would only bring more of those.
  bool needs_pause() const { return !freezing_.empty() && !state_.is_past_skips(); }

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

  struct Held {
    UserCompletion done;
    Result<Committed> result;
    Ticket ticket;
  };
  struct OwnSkip {
    Skip skip;
    kj::Promise<Result<TxId>> record;
  };

  bool soon_applied() const;
  Task<void> run();
  void apply_slice(Waiting& frame, TransactionCursor& cursor, std::size_t& index);
  void answer(Waiting& frame, const TransactionCursor& transaction, std::size_t index,
              Result<Committed>&& result);
  kj::Promise<void> end_slice(bool leads);
  Task<const Skip*> skip_or_break(const TransactionCursor& transaction);
  Task<void> await_own_skips();
  void answer_held();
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
  std::vector<Held> held_;                // answers that wait for a view, or for own_skips_
  std::chrono::nanoseconds held_for_{0};  // the time of apply() since the first of them
  std::vector<OwnSkip> own_skips_;        // whose records are not known to be committed
  std::size_t frames_ahead_ = 0;          // that may still be applied before those records
  std::vector<kj::Own<kj::PromiseFulfiller<Result<FrozenState>>>> freezing_;
  kj::Promise<void> task_ = nullptr;
};

}  // namespace varve
