// Counts durations in the buckets of a histogram for Prometheus. A plain value.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace varve {

struct TimeHistogram {
  // The upper bounds of all buckets but the last, from a quick apply() to the timeout of a query.
  static constexpr auto kBoundsUs =
      std::to_array<std::int64_t>({1, 5, 25, 100, 250, 500, 1'000, 2'500, 5'000, 10'000, 25'000,
                                   50'000, 100'000, 250'000, 1'000'000, 10'000'000});

  void add(std::chrono::nanoseconds took) {
    const auto holds = [took](std::int64_t us) { return took <= std::chrono::microseconds(us); };
    ++counts.at(
        static_cast<std::size_t>(std::ranges::find_if(kBoundsUs, holds) - kBoundsUs.begin()));
    sum += took;
  }

  std::array<std::uint64_t, kBoundsUs.size() + 1> counts{};
  std::chrono::duration<double> sum{0};
};

}  // namespace varve
