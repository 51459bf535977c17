// What a replica has been asked since its start, through any port or in its own process.
#pragma once

#include <cstdint>

#include "base/time_histogram.h"

namespace varve {

struct RequestCounts {
  std::uint64_t queries = 0;
  std::uint64_t calls = 0;
  std::uint64_t watches = 0;              // requests for the next answer
  std::uint64_t refused_connections = 0;  // at `listen`
  TimeHistogram submit_times{};
  TimeHistogram query_times{};
  TimeHistogram call_times{};
  TimeHistogram apply_times{};
};

}  // namespace varve
