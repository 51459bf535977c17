// The leader lease of a writer on a store. A passive store does not tell the writer of a successor,
// so the writer polls for a newer epoch with a fencing check ("look"). Each check that passes
// grants the lease for a quarter of the election timeout, counted from when the request was sent. A
// new writer waits 1.05 times that long after its claim, so two leases never overlap (S18).
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>

#include "base/deadline.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/lease_times.h"
#include "journal/lost_journal.h"
#include "journal/reign_hold.h"

namespace varve {

class PolledLease {
 public:
  // One fencing check. Succeeds if the next epoch was free at some moment of the call. Errors:
  // kFenced: the next epoch is claimed.
  using Look = std::function<kj::Promise<Result<void>>()>;

  // Construct only after the store has answered the claim, because the wait for older leader leases
  // begins here. `lease`: the election timeout. `at_once`: all older leader leases are known to be
  // over.
  PolledLease(Clock& clock, std::chrono::nanoseconds lease, bool at_once, Look look)
      : clock_(clock),
        lease_(lease),
        look_(std::move(look)),
        hold_(std::make_shared<ReignHold>(
            clock.since_boot() + (at_once ? std::chrono::nanoseconds(0) : longest(lease / 4)))) {}
  PolledLease(const PolledLease&) = delete;
  ~PolledLease() { end(); }

  // True if `error` ends the term.
  static bool is_final(const Error& error) {
    return error.code() == ErrorCode::kFenced || is_journal_lost(error);
  }

  std::shared_ptr<const ReignHold> hold() const { return hold_; }
  void end() { hold_->end(); }

  Task<Result<void>> look() {
    const std::chrono::nanoseconds sent = clock_.since_boot();
    Result<void> passed = co_await look_();
    if (passed) {
      grant_until(sent + lease_ / 4);
      passed_at_ = sent;
    } else if (is_final(passed.error())) {
      end();
    }
    co_return passed;
  }

  // Repeats the fencing check until it finds a successor or lost data: 8 times per election
  // timeout, and 16 times while the answers are slow or fail. So the next answer can arrive before
  // the leader lease ends. `check_unclaimed`: see keep_term().
  Task<Error> keep_looking(Look check_unclaimed = {}) {
    while (true) {
      const std::chrono::nanoseconds sent = clock_.now();
      const Result<void> passed = co_await look_in_time(check_unclaimed);
      if (!passed && is_final(passed.error())) co_return passed.error();
      const std::chrono::nanoseconds took = clock_.now() - sent;
      const std::chrono::nanoseconds interval = lease_ / (passed && took < lease_ / 64 ? 8 : 16);
      co_await clock_.after(interval - std::min(took, interval));
    }
  }

 private:
  // In election timeouts. A fault that lasts longer may be this term's alone.
  static constexpr int kHangMax = 30;

  Task<Result<void>> look_in_time(const Look& check_unclaimed) {
    const Task<void> meanwhile = keep_term(check_unclaimed);
    co_return co_await within<void>(clock_, lease_, look(), "fencing check");
  }

  // While a fencing check hangs, asks only whether the next epoch is free. A store with a frozen
  // server answers that at once. The answer may come from an emptied store, so it grants a lease
  // that is already over. That keeps the term (R159).
  Task<void> keep_term(const Look& check_unclaimed) {
    Tasks questions;  // they overlap, because some of them go to the frozen server
    while (check_unclaimed && clock_.since_boot() - passed_at_ < kHangMax * lease_) {
      co_await clock_.after(lease_ / 8);
      if (hold_->until() <= clock_.since_boot()) questions.add(ask(check_unclaimed));
    }
  }

  // Only keep_looking() reports a successor.
  Task<void> ask(const Look& check_unclaimed) {
    const std::chrono::nanoseconds sent = clock_.since_boot();
    const Result<void> is_free = co_await check_unclaimed();
    if (is_free) grant_until(sent);
  }

  // The answers of two checks can overtake each other.
  void grant_until(std::chrono::nanoseconds until) {
    hold_->set_until(std::max(until, hold_->until()));
  }

  Clock& clock_;
  const std::chrono::nanoseconds lease_;
  const Look look_;
  const std::shared_ptr<ReignHold> hold_;
  std::chrono::nanoseconds passed_at_{0};
};

}  // namespace varve
