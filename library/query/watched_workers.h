// Tells when the program's code has stopped all workers of a pool (Q21).
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "base/clock.h"
#include "base/patience.h"
#include "base/workers.h"

namespace varve {

class WatchedWorkers final : public Workers {
 public:
  // The clock and the workers must outlive this object. `time_max` is the limit of one job.
  WatchedWorkers(const Clock& clock, Workers& workers, std::chrono::nanoseconds time_max)
      : workers_(workers), timeout_(clock, std::max(time_max, kStuckTimeMin)) {}

  unsigned count() const override { return workers_.count(); }
  kj::Promise<void> run(std::function<void()> work) override {
    if (jobs_++ < count()) has_moved_ = true;  // a worker was free
    return workers_.run(std::move(work))
        .then([this] { has_moved_ = true; })
        .attach(kj::defer([this] { --jobs_; }));
  }

  // True if each worker has been in one job for longer than the limit. Call this regularly, because
  // the time counts from one call to the next.
  bool are_stuck() {
    if (std::exchange(has_moved_, false) || jobs_ < count()) {
      timeout_.renew();
      are_stuck_ = false;
    }
    are_stuck_ = are_stuck_ || (jobs_ >= count() && timeout_.is_over());
    return are_stuck_;
  }

 private:
  // A short query_time_max must not cost a leader its term whenever the machine is busy.
  static constexpr std::chrono::nanoseconds kStuckTimeMin = std::chrono::seconds(3);

  Workers& workers_;
  Patience timeout_;
  unsigned jobs_ = 0;       // running or queued
  bool has_moved_ = false;  // since the last look
  bool are_stuck_ = false;
};

}  // namespace varve
