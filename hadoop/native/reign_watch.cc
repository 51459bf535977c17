#include "hadoop/native/reign_watch.h"

#include <fmt/format.h>

#include <thread>

namespace varve::hadoop {
namespace {
constexpr std::chrono::milliseconds kLookInterval(100);
// The nodes let another replica lead after the same time.
constexpr std::chrono::milliseconds kWithoutHoldMax(2000);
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
    const std::optional<Error> why = reason_to_end();
    if (!why) continue;
    on_standby(*why);
    if (auto left = replica.step_down(); !left) events_.log(LogLevel::kInfo, left.error().text());
  }
}

std::optional<Error> ReignWatch::reason_to_end() {
  const std::lock_guard lock(mutex_);
  if (!reign_) return std::nullopt;
  if (events_.unattended_for() > pause_max_)
    return Error(ErrorCode::kNotActive,
                 fmt::format("the JVM stood still for more than {} ms", pause_max_.count()));
  looks_without_hold_ = reign_->holds() ? 0 : looks_without_hold_ + 1;
  if (looks_without_hold_ * kLookInterval > kWithoutHoldMax)
    return Error(ErrorCode::kNotActive,
                 fmt::format("no majority of the journal nodes has answered for {} ms",
                             kWithoutHoldMax.count()));
  return std::nullopt;
}

}  // namespace varve::hadoop
