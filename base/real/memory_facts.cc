#include "base/real/memory_facts.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

namespace varve {
namespace {

std::uint64_t memory_limit_bytes() {
  auto lowest = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA})
    if (rlimit limit{}; ::getrlimit(resource, &limit) == 0)
      lowest = std::min<std::uint64_t>(lowest, limit.rlim_cur);
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const bool is_version_1 = line.find(":memory:/") != std::string::npos;
    if (!is_version_1 && !line.starts_with("0::/")) continue;
    const std::filesystem::path root = is_version_1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup";
    for (std::filesystem::path group = line.substr(line.find('/') + 1);;
         group = group.parent_path()) {
      std::ifstream file(root / group / (is_version_1 ? "memory.limit_in_bytes" : "memory.max"));
      if (std::uint64_t bytes = 0; file >> bytes) lowest = std::min(lowest, bytes);
      if (!group.has_relative_path()) break;
    }
  }
  return lowest;
}

std::uint32_t kills_for_memory() {
  std::ifstream counters("/proc/vmstat");
  std::string name;
  for (std::uint64_t count = 0; counters >> name >> count;)
    if (name == "oom_kill") return static_cast<std::uint32_t>(count);
  return 0;
}

}  // namespace

MemoryFacts memory_facts() {
  static const MemoryFacts facts{static_cast<std::uint32_t>(memory_limit_bytes() >> 20),
                                 kills_for_memory()};
  return facts;
}

}  // namespace varve
