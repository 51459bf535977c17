// Ends a term that has been without the leader lease for an election timeout (protocol R159).
// Another replica may lead by then, and the program's work for this term must stop.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/patience.h"
#include "base/task.h"
#include "base/tick.h"
#include "journal/reign_hold.h"

namespace varve {

// Resolves when the leader has lacked its lease for `timeout()`, and at least for kLapseMin.
// Returns the limit that was exceeded. `timeout()` may return another value at each call, and 0
// means no limit.
inline Task<std::chrono::nanoseconds> until_lease_is_lost(
    Clock& clock, std::shared_ptr<const ReignHold> hold,
    std::function<std::chrono::nanoseconds()> timeout) {
  using std::chrono::nanoseconds;
  constexpr nanoseconds kLookInterval = std::chrono::milliseconds(250);
  // The term survives at least this long without a lease. Shorter gaps are usual on a busy machine.
  constexpr nanoseconds kLapseMin = std::chrono::seconds(1);
  const auto lacks_lease = [&] {
    return clock.since_boot() >= hold->from() && !hold->holds(clock.since_boot());
  };
  while (true) {
    co_await at_tick_within(clock, kLookInterval);
    if (!lacks_lease() || timeout().count() == 0) continue;
    const nanoseconds allowed = std::max(timeout(), kLapseMin);
    // A slow store grants leases that have already expired when they arrive. Such a grant still
    // proves that no other replica had begun to lead, so each grant restarts the wait.
    const nanoseconds granted = hold->until();
    for (Patience patience(clock, allowed); lacks_lease() && hold->until() <= granted;) {
      if (patience.is_over()) co_return allowed;
      co_await clock.after(std::min(patience.step(), kLookInterval));
    }
  }
}

}  // namespace varve
