// What the kernel says about the memory of this process.
#pragma once

#include <cstdint>

namespace varve {

struct MemoryFacts {
  // The machine's memory, or the lowest limit of the process and its control groups. 0: unknown.
  std::uint32_t limit_mib = 0;
  // Of processes that the kernel has killed for a lack of memory since the machine's start.
  std::uint32_t kills = 0;
};

// As of the first call in this process.
MemoryFacts memory_facts();

// The limit that the process is nearest to, and what counts against it. Both are 0 if unknown.
struct MemoryUse {
  std::uint32_t used_mib = 0;
  std::uint32_t limit_mib = 0;
};
MemoryUse memory_use();

}  // namespace varve
