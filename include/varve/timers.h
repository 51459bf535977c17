// Time and timers in the state: docs/programming/resource-manager.md.
//
//   varve::Timers leases{*this, "workers", [this](const std::string& worker) { lose(worker); }};
//
//   leases.set_lease(worker, 10s);  // in apply()
//   leases.renew(call, worker);     // in a call (varve/calls.h); it is not logged
//
// apply() sets and cancels timers, and images hold them. Only the leader counts. When a timer is
// due, the leader commits an expiry. Each replica then removes the timer, and calls the set's
// function.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "varve/query.h"
#include "varve/record_state.h"

namespace varve {

class Call;

// For apply(), upgrade() and the function of a timer: the leader's wall clock when it wrote this
// transaction. The result is equal on each replica and at each replay. A wall clock can step, so
// use the result for stamps, and timers for durations. Outside a transaction or a load it throws
// std::logic_error: a query and a call have query_time() of varve/query.h.
WallTime transaction_time(const StateMachine& machine);

// A set of timers with one function. A key has at most one timer.
//
// Threads: the state machine's, but for in() and renew().
class Timers {
 public:
  // A text of any kind, also a text of a record.
  struct Key {
    Key(const char* given) : text(given) {}
    Key(const std::string& given) : text(given) {}
    Key(std::string_view given) : text(given) {}
    Key(capnp::Text::Reader given) : text(given.begin(), given.size()) {}
    std::string_view text;
  };
  // The function has the duties of apply(), and may set the timer again. When it throws, the expiry
  // is undone, and the leader tries again after a pause.
  using OnExpiry = std::function<void(const std::string& key)>;

  static constexpr std::size_t kKeyBytesMax = 1024;
  static constexpr std::chrono::hours kLeaseMax{24 * 365};

  // `name`: up to 57 bytes of [a-z0-9_]. Images and `explain` have the timers as the map
  // NAME_timers.
  Timers(RecordMaps& state, const std::string& name, OnExpiry on_expiry)
      : Timers(state, state, name, std::move(on_expiry)) {}
  // For a machine that has the maps as a member, and saves, loads and resets them with itself.
  Timers(StateMachine& machine, RecordMaps& maps, const std::string& name, OnExpiry on_expiry);
  Timers(const Timers&) = delete;
  ~Timers();

  // These two replace the key's timer, and return true. They throw std::invalid_argument when the
  // key, the duration or the time is out of range. In the replay of a log from before feature
  // version 6 they return false instead, because stored logs must replay as they did.
  //
  // A lease is due when a leader could take renewals for the whole duration, and got no renewal.
  // Time without a leader does not count: a new term gives each lease its duration and one election
  // timeout.
  bool set_lease(Key key, std::chrono::milliseconds duration);
  // A deadline is due when the leader's wall clock has passed its time. A failover does not
  // postpone a deadline. The deadlines of all sets expire in the order of their times.
  bool set_at(Key key, WallTime deadline);
  // False: the key has no timer.
  bool cancel(Key key);

  bool contains(Key key) const;
  std::size_t size() const;
  // The same two for a query or a call. An InView is valid as long as the view.
  struct InView {
    // A view does not know the renewals, so it cannot tell when a lease is due.
    struct Listed {
      std::string key;
      std::chrono::milliseconds lease{0};  // 0: it is a deadline
      WallTime deadline{};
    };
    bool contains(Key key) const;
    std::size_t size() const;
    // At most `count` timers, in the order of their keys. The next page is after the last key.
    std::vector<Listed> list(std::size_t count = SIZE_MAX,
                             std::optional<Key> after = std::nullopt) const;
    const detail::TimerSet& set;
    const StateView& view;
  };
  InView in(const StateView& view) const { return {*set_, view}; }

  // If the caller gets the answer to this call, the lease lasts for its duration from when the call
  // was sent, whatever fails. False: the key has no lease, or its expiry is under way.
  bool renew(Call& call, Key key) const;
  // The same for heartbeats that come in another way. Any thread. kNotFound: as false above.
  // kNotActive: this replica does not lead, or Reign::holds() is false.
  //
  // In apply() the state alone decides: the call succeeds on each replica if the key has a lease.
  // It sets that lease anew, so it also stops an expiry that is under way.
  Result<void> renew(Key key) const;

 private:
  const std::unique_ptr<detail::TimerSet> set_;
  [[maybe_unused]] detail::EndOfMember<2> end_;
};

}  // namespace varve
