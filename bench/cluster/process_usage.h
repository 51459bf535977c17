// The resources that another process has used so far, from /proc. All are 0 when it has ended.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace varve {

struct ProcessUsage {
  double cpu_seconds = 0;            // user and system
  std::uint64_t resident_bytes = 0;  // now
  std::uint64_t written_bytes = 0;   // sent to disks
};

ProcessUsage usage_of(pid_t pid);

// Returns when these processes have written nothing for a while, and none waits for a disk.
void wait_for_quiet_disks(const std::vector<pid_t>& pids);

}  // namespace varve
