// Tells the user of a replica its role, and knows whether the user has stopped the work of the last
// reign (protocol R52).
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/signal.h"
#include "base/task.h"
#include "varve/replica.h"

namespace varve {

// Called on the loop, by turns: active, standby, active, ...
struct RoleEvents {
  // To be called on the loop when the work of that reign has stopped, unless the replica is gone by
  // then. A second call does nothing.
  using Stopped = std::function<void()>;

  // `hold`: see JournalWriter.
  std::function<void(Epoch, std::shared_ptr<const ReignHold> hold)> active;
  std::function<void(const Error& why, Stopped stopped)> standby;
  // Runs the program's code on the thread of its standby(). Any thread may call it.
  std::function<void(std::function<void()>)> beside_standby = [](const auto& work) { work(); };
};

// Who asks a replica to lead. Its own functions cannot wait for standby(): it has the same thread.
enum class Caller : std::uint8_t { kOther, kRoleFunction };

class RoleTeller {
 public:
  RoleTeller(Clock& clock, RoleEvents events) : clock_(clock), events_(std::move(events)) {}
  KJ_DISALLOW_COPY(RoleTeller);

  // Precondition: !is_stopping().
  void tell_active(Epoch epoch, std::shared_ptr<const ReignHold> hold);
  // Does nothing when the user knows it already.
  void tell_standby(const Error& why);

  // The reign is over, and threads of the user may still work for it.
  bool is_stopping() const { return stopping_since_.has_value(); }
  // kBusy, when that has lasted for `time`.
  std::optional<Error> stopping_for(std::chrono::milliseconds time) const;
  // Resolves when is_stopping() next turns false.
  kj::Promise<void> when_stopped() { return stopped_.wait(); }
  // The same for a caller who wants to lead. Errors: those of Replica::lead().
  Task<Result<void>> wait_until_stopped(Caller caller);

 private:
  void note_stopped(std::uint64_t reign);

  Clock& clock_;
  const RoleEvents events_;
  std::uint64_t reigns_ = 0;  // that have ended
  bool told_active_ = false;  // and not yet standby
  std::optional<std::chrono::nanoseconds> stopping_since_;
  Signal stopped_;
};

}  // namespace varve
