// Lets the timers of the state expire during one term (protocol R105 to R113). One batch of
// expiries is in flight at a time, so the clients' writes pass between the batches. A program
// without timers has no such object.
//
// Threads: the event loop's.
// Errors:  an expiry that cannot be written is tried again, and problem() says why. An expiry
//          that was undone is tried again after a growing pause (R157).
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/timers/countdown.h"
#include "varve/engine.h"

namespace varve {

class TermTimers {
 public:
  struct Cause {
    std::string replica;
    std::string text;  // empty: it keeps no caller waiting
  };
  // What the timers need of their leader.
  struct Term {
    std::shared_ptr<const ReignHold> hold;
    // Resolves when the record is applied. It gets into the log in this term or never (R108).
    std::function<kj::Promise<Result<TxId>>(std::string record)> commit;
    std::function<CallLoad()> calls;
    std::function<std::chrono::nanoseconds()> election_timeout;
    std::function<std::vector<Cause>()> wait_causes;  // the leader's comes first
  };

  // Precondition: the machine has the state of the whole log.
  TermTimers(Seams seams, const StateMachine& machine, Term term);
  ~TermTimers() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(TermTimers);

  // The term is over: no lease is renewed, and no timer expires.
  void stop();
  // For Engine::advance_test_clock(). Resolves when all that is due has expired.
  Task<Result<void>> advance(std::chrono::nanoseconds by);

  const std::optional<Error>& problem() const { return problem_; }
  // See wire::Readiness.
  std::string lease_delay() const;
  void report(Status::Timing& timers) const;

 private:
  Task<void> run();
  std::chrono::nanoseconds look();
  void note_delay(Countdown::Time delay, bool calls_overlap);
  void take_deadlines(Countdown::Time wall, std::vector<Countdown::Taken>& batch);
  bool is_in_state(const Expiry& expiry) const;
  void try_again_later(Countdown::Taken undone);
  void take_retries(std::vector<Countdown::Taken>& batch);
  Task<void> commit(std::vector<Countdown::Taken> batch);
  kj::Promise<void> pause_after(const Error& why);

  Seams seams_;
  const StateMachine& machine_;
  const Term term_;
  LeaseClock clock_;
  std::list<Countdown> sets_;
  std::multimap<std::chrono::nanoseconds, Countdown::Taken> retries_;  // by their time
  bool is_writing_ = false;
  bool is_stopped_ = false;
  Countdown::Time delay_{0};  // the longest of a lease in the present spell of delays
  std::string delay_text_;
  std::chrono::nanoseconds delay_told_until_{0};
  std::optional<Error> problem_;
  std::uint64_t expired_ = 0;
  std::chrono::microseconds late_{0};
  Signal written_;
  Signal settled_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
