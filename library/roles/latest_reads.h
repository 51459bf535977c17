// Readers who want to see everything that was acknowledged before they asked: protocol R44. One
// question to the journal serves all who wait for it.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <functional>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/state/apply/live_state.h"

namespace varve {

class LatestReads {
 public:
  // Journal::newest_end(); kBusy: ask again.
  using Question = std::function<kj::Promise<Result<LogPosition>>()>;

  // Both outlive it.
  LatestReads(Clock& clock, const LiveState& state, Question question)
      : clock_(clock), state_(state), question_(std::move(question)) {}
  ~LatestReads() noexcept(false) {}
  KJ_DISALLOW_COPY(LatestReads);

  // Resolves with a txid that is applied: a view that has it shows enough. Waits for ever when no
  // majority answers, or when nobody leads who could say what the end of the log is worth.
  // `on_asking` is called before the question that serves this reader is asked.
  kj::Promise<Result<TxId>> wait(std::function<void()> on_asking = {});

  // More was applied.
  void on_change() { settle(); }

 private:
  using Waiting = std::vector<kj::Own<kj::PromiseFulfiller<Result<TxId>>>>;
  struct Answered {
    LogPosition end;
    Waiting readers;
  };

  Task<void> ask_on();
  void settle();

  Clock& clock_;
  const LiveState& state_;
  const Question question_;
  Waiting new_;                                   // the next question serves them
  std::vector<std::function<void()>> on_asking_;  // theirs
  std::vector<Answered> answered_;                // not applied yet
  std::size_t forget_at_ = 0;                     // the size of new_ at which it is searched
  bool asking_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
