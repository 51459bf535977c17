// Estimates how long apply() takes, so that a slow one delays writes and nothing else (protocol
// R119).
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/time_histogram.h"

namespace varve {

class ApplyCost {
 public:
  using Time = std::chrono::nanoseconds;
  // After this much time in apply() the loop gets its turn.
  static constexpr Time kSlice = std::chrono::milliseconds(2);

  // So many transactions have just taken this time. It logs when apply() has become slow.
  void note(const Seams& seams, std::size_t count, Time took);
  // How many transactions take a quarter of a second; at least 2.
  std::size_t soon_applied() const;
  // For the doctor, until a minute after the last slow spell.
  std::optional<std::string> complaint(Time now) const;

  // For the metrics.
  TimeHistogram apply_times;
  TimeHistogram submit_times;

 private:
  // Sums in which older slices count less.
  double count_ = 0;
  double seconds_ = 0;
  // The slow slices since a moment.
  Time spell_began_{0};
  Time spell_took_{0};
  std::optional<Time> complains_until_;
  Time slow_cost_{0};
};

}  // namespace varve
