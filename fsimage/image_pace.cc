#include "fsimage/image_pace.h"

#include <algorithm>
#include <utility>

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kWorkBetweenRests = std::chrono::milliseconds(4);
constexpr std::chrono::nanoseconds kRest = std::chrono::milliseconds(1);

}  // namespace

Pace beside_log(Clock& clock, std::function<std::uint64_t()> log_progress) {
  return [&clock, log_progress = std::move(log_progress), resumed = clock.now(),
          seen = std::uint64_t{0}]() mutable -> std::chrono::nanoseconds {
    const auto now = clock.now();
    if (now < resumed + kWorkBetweenRests) return std::chrono::nanoseconds::zero();
    const std::uint64_t progress = log_progress();
    const bool busy = progress != seen;
    seen = progress;
    const std::chrono::nanoseconds rest = busy ? kRest : std::chrono::nanoseconds::zero();
    resumed = now + rest;
    return rest;
  };
}

}  // namespace varve
