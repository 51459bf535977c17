// Figures of the operating system about this process.
#pragma once

#include <cstdint>

namespace varve {

struct ProcessFacts {
  std::uint64_t cpu_us = 0;  // of all threads, user and system
  std::uint64_t resident_bytes = 0;
  std::uint64_t open_files = 0;
};

// A figure that cannot be read is 0.
ProcessFacts measure_process();

}  // namespace varve
