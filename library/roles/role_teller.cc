#include "library/roles/role_teller.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

// The caller of lead() may hold a lock that standby() needs, so it does not wait for ever.
constexpr std::chrono::seconds kStopPatience{5};

}  // namespace

void RoleTeller::tell_active(Epoch epoch, std::shared_ptr<const ReignHold> hold) {
  CHECK(!is_stopping(), "a term begins while the work of the last one may still run");
  told_active_ = true;
  events_.active(epoch, std::move(hold));
}

void RoleTeller::tell_standby(const Error& why) {
  if (!std::exchange(told_active_, false)) return;
  stopping_since_ = clock_.now();
  events_.standby(why, [this, reign = ++reigns_] { note_stopped(reign); });
}

void RoleTeller::note_stopped(std::uint64_t reign) {
  if (reign != reigns_) return;
  stopping_since_.reset();
  stopped_.raise();
}

std::optional<Error> RoleTeller::stopping_for(std::chrono::milliseconds time) const {
  if (!is_stopping() || clock_.now() - *stopping_since_ < time) return std::nullopt;
  return Error(ErrorCode::kBusy,
               fmt::format("its last term ended more than {} ms ago, and its function active() or "
                           "standby() has not returned",
                           time.count()));
}

Task<Result<void>> RoleTeller::wait_until_stopped(Caller caller) {
  if (caller == Caller::kRoleFunction)
    co_return fail(ErrorCode::kInvalidArgument,
                   "standby() is still to be called for the last term, on the thread of the "
                   "caller: return from this function first");
  while (is_stopping()) {
    if (auto late = stopping_for(kStopPatience)) co_return fail(*std::move(late));
    const std::chrono::nanoseconds left = *stopping_since_ + kStopPatience - clock_.now();
    co_await when_stopped().exclusiveJoin(clock_.after(left));
  }
  co_return ok();
}

}  // namespace varve
