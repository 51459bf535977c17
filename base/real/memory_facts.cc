#include "base/real/memory_facts.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

namespace varve {
namespace {

std::uint64_t limit_of_process(int resource) {
  rlimit limit{};
  return ::getrlimit(resource, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

// The machine's memory, or the lowest limit of the control groups.
std::uint64_t resident_limit_bytes() {
  auto lowest = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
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

std::uint32_t in_mib(std::uint64_t bytes) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(bytes >> 20U, UINT32_MAX));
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
  static const MemoryFacts facts{
      in_mib(std::min(
          {resident_limit_bytes(), limit_of_process(RLIMIT_AS), limit_of_process(RLIMIT_DATA)})),
      kills_for_memory()};
  return facts;
}

// The kernel can drop the pages of files, so they do not count as resident.
MemoryUse memory_use() {
  std::uint64_t mapped = 0;
  std::uint64_t resident = 0;
  std::uint64_t of_files = 0;
  std::uint64_t unused = 0;
  std::uint64_t data = 0;
  std::ifstream pages("/proc/self/statm");
  if (!(pages >> mapped >> resident >> of_files >> unused >> unused >> data)) return {};
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto use = [page_bytes](std::uint64_t used_pages, std::uint64_t limit_bytes) {
    return MemoryUse{in_mib(used_pages * page_bytes), in_mib(limit_bytes)};
  };
  return std::ranges::max(
      {use(resident - of_files, resident_limit_bytes()), use(mapped, limit_of_process(RLIMIT_AS)),
       use(data, limit_of_process(RLIMIT_DATA))},
      {}, [](MemoryUse one) { return one.used_mib / (one.limit_mib + 1.0); });
}

}  // namespace varve
