// What the kernel says about the memory of this process.
#pragma once

#include <cstdint>
#include <string>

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
  std::uint64_t used_bytes = 0;
  std::uint64_t limit_bytes = 0;
};
MemoryUse memory_use();

// The lowest limits of the process's control groups and of their parents. UINT64_MAX: none.
struct GroupLimits {
  std::uint64_t kill_bytes = UINT64_MAX;      // above this the kernel kills a process
  std::uint64_t throttle_bytes = UINT64_MAX;  // above this the kernel slows the processes down
};
// `root` goes before the paths /proc and /sys.
GroupLimits group_limits(const std::string& root = "");

}  // namespace varve
