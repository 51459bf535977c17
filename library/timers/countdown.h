// Knows when each timer of one set is due, for one term. It learns the timers that the term has
// inherited in slices, from a frozen map, so a term begins in constant time (protocol R112).
//
// Threads:   the event loop's. Renewals come through the set, on any thread.
// Invariant: each timer of the set is in the table, or still to be read from the frozen map.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "library/state/apply/timer_set.h"
#include "library/timers/lease_clock.h"

namespace varve {

class Countdown final : private TimerCounter {
 public:
  using Time = std::chrono::microseconds;
  struct Taken {
    Expiry expiry;  // of one timer
    Time late{0};
    unsigned failures = 0;  // of the set's function
  };

  // Both outlive it. It counts until stop().
  Countdown(detail::TimerSet& set, LeaseClock& clock);
  Countdown(const Countdown&) = delete;
  ~Countdown();
  void stop();

  // Reads a slice of the inherited timers. False: none is left.
  bool read_on();
  // A timer that is taken is neither renewed nor taken again (R110). Each call adds at most `count`
  // leases, and may add none although more are due. `until`: see LeaseClock::look().
  // Returns the longest delay that waiting callers have given a lease in this call.
  Time take_leases(LeaseClock::Time until, std::size_t count, std::vector<Taken>& taken);
  // Whether the state still has the timer, because its expiry was undone.
  bool still_has(const Expiry& expiry) const;
  // For how long the first lease has been due. Zero: none is.
  Time overdue();
  // Time::max(): there is none.
  Time first_deadline() const;
  Taken take_first_deadline(Time wall);
  // Until the next timer may be due.
  Time rest(Time wall);

 private:
  struct Tables;

  void on_change(const std::string& key, const schema::Timer::Reader* timer) override;
  void on_clear() override;
  Result<void> renew(const std::string& key) override;
  void add(const std::string& key, schema::Timer::Reader timer, LeaseClock::Reading from);

  detail::TimerSet& set_;
  LeaseClock& clock_;
  bool is_stopped_ = false;
  // Under the set's mutex.
  const std::unique_ptr<Tables> tables_;
  std::shared_ptr<const TimerRecords> inherited_;  // null: all are read
  TimerRecords::Iterator unread_;
  std::set<std::string> changed_;  // keys whose inherited timer is outdated
};

}  // namespace varve
