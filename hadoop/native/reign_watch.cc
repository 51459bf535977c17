#include "hadoop/native/reign_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace varve::hadoop {
namespace {
constexpr std::chrono::milliseconds kLookInterval(100);
// The others let another replica lead after a lease. The time without a hold is at least this.
constexpr std::chrono::milliseconds kWithoutHoldMin(2000);
}  // namespace

void ReignWatch::on_active(Reign reign) {
  const std::lock_guard lock(mutex_);
  events_.began(reign.epoch());
  reign_ = std::move(reign);
  looks_without_hold_ = 0;
}

void ReignWatch::on_standby(const Error& why) {
  const std::lock_guard lock(mutex_);
  if (reign_) events_.ended(reign_->epoch(), why);
  reign_.reset();
}

void ReignWatch::run(Replica& replica, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::this_thread::sleep_for(kLookInterval);
    const std::optional<Error> why = reason_to_end(replica.status().lease);
    if (!why) continue;
    on_standby(*why);
    if (auto left = replica.step_down(); !left) events_.log(LogLevel::kInfo, left.error().text());
  }
}

std::optional<Error> ReignWatch::reason_to_end(std::chrono::milliseconds lease) {
  const std::lock_guard lock(mutex_);
  if (!reign_) return std::nullopt;
  if (events_.unattended_for() > pause_max_)
    return Error(ErrorCode::kNotActive,
                 fmt::format("the JVM stood still for more than {} ms", pause_max_.count()));
  looks_without_hold_ = reign_->holds() ? 0 : looks_without_hold_ + 1;
  const std::chrono::milliseconds allowed = std::max(lease, kWithoutHoldMin);
  if (looks_without_hold_ * kLookInterval > allowed)
    return Error(ErrorCode::kNotActive,
                 fmt::format("the journal has not confirmed this term for {} ms", allowed.count()));
  return std::nullopt;
}

}  // namespace varve::hadoop
