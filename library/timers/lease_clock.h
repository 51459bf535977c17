// The time by which the leases of one term run out. It advances only while the leader can take
// renewals, and never faster than the machine's clock (protocol R105 to R107). After a longer
// interruption it "restarts": each lease then has its whole duration again, from floor().
// While callers are kept waiting the clock goes on, and end_of() puts the end of each lease off.
//
// Threads: the first three functions are any thread's; the rest is the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "base/call_load.h"
#include "base/clock.h"
#include "journal/reign_hold.h"

namespace varve {

class LeaseClock {
 public:
  using Time = std::chrono::nanoseconds;
  struct Reading {
    Time time{0};
    std::uint32_t restarts = 0;
  };

  static constexpr Time kLookInterval = std::chrono::milliseconds(50);
  // Waiting callers put the end of a lease off by no more than this.
  static constexpr Time kDelayMax = std::chrono::minutes(2);

  // `hold` is null on a journal that has none. The term begins now.
  LeaseClock(const Clock& clock, std::shared_ptr<const ReignHold> hold)
      : clock_(clock), hold_(std::move(hold)), looked_at_(clock.since_boot()) {}

  // Never less than the next look() will count up to this moment.
  Reading read();
  // nullopt: the leader must not acknowledge a renewal now.
  std::optional<Reading> read_to_renew();

  // A lease of this duration has got its first renewal in this term.
  void note_return(Time duration);

  // To be called at least each kLookInterval. Returns the time up to which leases may expire;
  // nullopt: none may.
  std::optional<Time> look(const CallLoad& calls, Time election_timeout);
  Reading floor() const { return floor_; }
  // When a lease ends that is due at this time.
  Time end_of(Time due, Time duration) const;
  void advance(Time by);

 private:
  bool holds() const { return hold_ == nullptr || hold_->holds(clock_.since_boot()); }

  const Clock& clock_;
  const std::shared_ptr<const ReignHold> hold_;
  Time interrupted_for_{0};
  std::optional<std::uint64_t> turned_away_;
  std::optional<Time> free_since_;  // callers can be expected from then on; nullopt: none waited

  std::mutex mutex_;
  // Only the loop changes the first three, under mutex_.
  Time looked_at_;
  Time counted_{0};
  Reading floor_;
  bool has_held_ = false;         // at each moment that was seen since the last look; under mutex_
  bool has_late_return_ = false;  // since the last look; under mutex_
};

}  // namespace varve
