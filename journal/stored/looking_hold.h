// The hold of a writer whom nobody tells of a successor, so that it has to look (rule S18).
//
// Threads: the event loop's.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>

#include "base/deadline.h"
#include "base/task.h"
#include "journal/lease_times.h"
#include "journal/lost_journal.h"
#include "journal/reign_hold.h"

namespace varve {

class LookingHold {
 public:
  // Succeeds when the next epoch was free at some moment of the call. kFenced: it is claimed.
  using Look = std::function<kj::Promise<Result<void>>()>;

  // To be made after the answer to the claim. `at_once`: all older holds are known to be over.
  LookingHold(Clock& clock, std::chrono::nanoseconds lease, bool at_once, Look look)
      : clock_(clock),
        lease_(lease),
        look_(std::move(look)),
        hold_(std::make_shared<ReignHold>(
            clock.since_boot() + (at_once ? std::chrono::nanoseconds(0) : longest(lease / 4)))) {}
  LookingHold(const LookingHold&) = delete;
  ~LookingHold() { end(); }

  // The reign is over.
  static bool is_final(const Error& error) {
    return error.code() == ErrorCode::kFenced || is_journal_lost(error);
  }

  std::shared_ptr<const ReignHold> hold() const { return hold_; }
  void end() { hold_->end(); }

  Task<Result<void>> look() {
    const std::chrono::nanoseconds sent = clock_.since_boot();
    Result<void> passed = co_await look_();
    if (passed) hold_->set_until(sent + lease_ / 4);
    if (!passed && is_final(passed.error())) end();
    co_return passed;
  }

  // Looks until it finds a successor or a loss: 8 times in a lease, and 16 times while the answers
  // are slow. So the next answer comes before the hold ends.
  Task<Error> keep_looking() {
    while (true) {
      const std::chrono::nanoseconds sent = clock_.now();
      const Result<void> passed = co_await within<void>(clock_, lease_, look(), "looking");
      if (!passed && is_final(passed.error())) co_return passed.error();
      const std::chrono::nanoseconds took = clock_.now() - sent;
      const std::chrono::nanoseconds interval = lease_ / (passed && took < lease_ / 64 ? 8 : 16);
      co_await clock_.after(interval - std::min(took, interval));
    }
  }

 private:
  Clock& clock_;
  const std::chrono::nanoseconds lease_;
  const Look look_;
  const std::shared_ptr<ReignHold> hold_;
};

}  // namespace varve
