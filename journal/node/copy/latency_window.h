// Counts durations: those of about the last minute for percentiles, and those since the start for
// the metrics. The buckets of the percentiles are an eighth wide.
//
// Threads: one.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

#include "base/log_histogram.h"
#include "journal/node/copy/node_status.h"

namespace varve {

class LatencyWindow {
 public:
  // `now`: monotonic.
  void add(std::chrono::nanoseconds took, std::chrono::nanoseconds now) {
    turn(now);
    const auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(took.count(), 0)) / 1000;
    ++count_;
    sum_us_ += us;
    for (std::size_t i = kLatencyBoundsUs.size(); i > 0 && us <= kLatencyBoundsUs[i - 1]; --i)
      ++up_to_[i - 1];
    halves_[newest_].add(us);
  }

  LatencySummary summary(std::chrono::nanoseconds now) {
    turn(now);
    LatencySummary summary;
    summary.count = count_;
    summary.sum_us = sum_us_;
    summary.up_to = up_to_;
    Half both = halves_[0];
    both.add(halves_[1]);
    summary.p50_us = percentile(both, 50);
    summary.p90_us = percentile(both, 90);
    summary.p99_us = percentile(both, 99);
    summary.max_us = both.max();
    return summary;
  }

 private:
  static constexpr std::chrono::nanoseconds kHalf = std::chrono::seconds(30);
  using Half = LogHistogram<3>;  // of microseconds

  void turn(std::chrono::nanoseconds now) {
    if (now - turned_ < kHalf) return;
    newest_ = 1 - newest_;
    halves_[newest_] = Half();
    if (now - turned_ >= 2 * kHalf) halves_[1 - newest_] = Half();
    turned_ = now;
  }

  static std::uint64_t percentile(const Half& us, std::uint64_t percent) {
    return us.at_rank((us.count() * percent + 99) / 100).most;
  }

  std::array<Half, 2> halves_;
  std::size_t newest_ = 0;
  std::chrono::nanoseconds turned_{0};
  std::uint64_t count_ = 0;
  std::uint64_t sum_us_ = 0;
  decltype(LatencySummary::up_to) up_to_{};
};

}  // namespace varve
