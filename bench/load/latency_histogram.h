// A histogram of latencies with 64 buckets for each power of two: the error of a quantile is
// less than 1.6 %.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/log_histogram.h"

namespace varve {

class LatencyHistogram {
 public:
  void add(std::chrono::nanoseconds latency) {
    ns_.add(static_cast<std::uint64_t>(std::max<std::int64_t>(latency.count(), 0)));
  }
  void add(const LatencyHistogram& other) { ns_.add(other.ns_); }
  void clear() { *this = LatencyHistogram(); }

  std::uint64_t count() const { return ns_.count(); }
  double max_us() const { return static_cast<double>(ns_.max()) / 1e3; }
  // Precondition: 0 < quantile < 1. Returns 0 when the histogram is empty.
  double quantile_us(double quantile) const {
    const auto below = static_cast<std::uint64_t>(quantile * static_cast<double>(count()));
    return static_cast<double>(ns_.at_rank(below + 1).least) / 1e3;
  }

 private:
  LogHistogram<6> ns_;
};

}  // namespace varve
