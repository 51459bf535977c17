#include "ha/role_teller.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

namespace varve {

void RoleTeller::tell_active(Epoch epoch, std::shared_ptr<const ReignHold> hold) {
  CHECK(!is_stopping(), "a reign begins while the work of the last one may go on");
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

std::optional<Error> RoleTeller::overdue() const {
  if (!is_stopping() || clock_.now() - *stopping_since_ < kStopPatience) return std::nullopt;
  return Error(ErrorCode::kBusy,
               fmt::format("its last reign ended more than {} s ago, and its function active() or "
                           "standby() has not returned",
                           kStopPatience.count()));
}

kj::Promise<void> RoleTeller::when_stopped_or_overdue() {
  CHECK(is_stopping());
  const std::chrono::nanoseconds left = *stopping_since_ + kStopPatience - clock_.now();
  return stopped_.wait().exclusiveJoin(clock_.after(std::max(left, std::chrono::nanoseconds(0))));
}

}  // namespace varve
