// What a replica has been asked since its start, through any port or in its own process.
#pragma once

#include <cstdint>

namespace varve {

struct RequestCounts {
  std::uint64_t queries = 0;
  std::uint64_t calls = 0;
  std::uint64_t watches = 0;              // requests for the next answer
  std::uint64_t refused_connections = 0;  // at `listen`
};

}  // namespace varve
