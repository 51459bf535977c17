// The timers of a state machine in Java (Timers.java). They are the library's own timers, in maps
// beside those of Java. So the countdown, the expiries and the images need nothing from Java.
//
// Threads: as Timers in varve/timers.h.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "varve/calls.h"
#include "varve/timers.h"

namespace varve::java {

class JavaTimers final : public RecordMaps {
 public:
  // As Timers.Verb in Java.
  enum class Verb : std::uint8_t { kSetLease, kSetAt, kCancel, kContains, kSize, kRenew, kUndo };
  struct Request {
    std::size_t set = 0;
    Verb verb = Verb::kSize;
    std::string key;
    std::int64_t number = 0;  // milliseconds of a lease, or microseconds since 1970
  };
  using OnExpiry = std::function<void(std::size_t set, const std::string& key)>;

  JavaTimers(StateMachine& machine, const std::vector<std::string>& names,
             const OnExpiry& on_expiry);

  std::size_t sets() const { return sets_.size(); }
  // Runs Java's part of a transaction. The timers are undone when Java has undone its maps.
  Reply with_undo(const std::function<Reply()>& change);
  // `view` is null in a transaction. `call` is null outside a call.
  Result<std::uint64_t> serve(const Request& request, const StateView* view, Call* call);

 private:
  // The outer machine applies the transactions.
  Reply apply(TxId /*txid*/, Bytes /*transaction*/) override { return {}; }
  Result<std::uint64_t> change(const Request& request);

  std::deque<Timers> sets_;
  bool has_rolled_back_ = false;
};

}  // namespace varve::java
