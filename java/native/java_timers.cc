#include "java/native/java_timers.h"

#include <chrono>
#include <stdexcept>
#include <utility>

#include "library/records/map_set.h"
#include "library/state/apply/timer_set.h"

namespace varve::java {

JavaTimers::JavaTimers(StateMachine& machine, const std::vector<std::string>& names,
                       const OnExpiry& on_expiry)
    : RecordMaps(capnp::Schema::from<schema::Timer>()) {
  for (const std::string& name : names)
    sets_.emplace_back(
        machine, *this, name,
        [on_expiry, set = sets_.size()](const std::string& key) { on_expiry(set, key); });
}

Reply JavaTimers::with_undo(const std::function<Reply()>& change) {
  return detail::MapSet::of(*this).transact([&] {
    has_rolled_back_ = false;
    Reply reply = change();
    if (has_rolled_back_) throw Rollback(std::move(reply));
    return reply;
  });
}

Result<std::uint64_t> JavaTimers::serve(const Request& request, const StateView* view, Call* call) {
  const Timers& timers = sets_.at(request.set);
  if (request.verb == Verb::kSize) return view == nullptr ? timers.size() : timers.in(*view).size();
  if (request.verb == Verb::kContains)
    return view == nullptr ? timers.contains(request.key) : timers.in(*view).contains(request.key);
  if (request.verb == Verb::kRenew && call != nullptr) return timers.renew(*call, request.key);
  if (view != nullptr)
    return fail(ErrorCode::kRefused, "only a transaction changes a timer, and a call renews one");
  try {
    return change(request);
  } catch (const std::invalid_argument& mistake) {
    return fail(ErrorCode::kInvalidArgument, mistake.what());
  }
}

Result<std::uint64_t> JavaTimers::change(const Request& request) {
  Timers& timers = sets_.at(request.set);
  if (request.verb == Verb::kUndo) return has_rolled_back_ = true;
  if (request.verb == Verb::kCancel) return timers.cancel(request.key);
  if (request.verb == Verb::kRenew) return timers.renew(request.key).has_value();
  const bool is_set =
      request.verb == Verb::kSetLease
          ? timers.set_lease(request.key, std::chrono::milliseconds(request.number))
          : timers.set_at(request.key, WallTime(std::chrono::microseconds(request.number)));
  // Before feature version 6 the library says so by its result.
  if (!is_set) return fail(ErrorCode::kInvalidArgument, "the key or the time is out of range");
  return 1;
}

}  // namespace varve::java
