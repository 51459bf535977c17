#include "base/real/memory_facts.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "base/path.h"
#include "base/real/control_groups.h"

namespace varve {
namespace {

std::uint64_t limit_of_process(int resource) {
  rlimit limit{};
  return ::getrlimit(resource, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

std::uint64_t machine_memory_bytes() {
  return static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
}

// The file may be missing, or may hold the word "max".
std::uint64_t limit_in_file(const Path& path) {
  std::ifstream file(path.string());
  std::uint64_t bytes = 0;
  return file >> bytes ? bytes : UINT64_MAX;
}

// Reads a file in which each line has a name and a number.
std::optional<std::uint64_t> counter_in_file(const Path& path, std::string_view wanted) {
  std::ifstream file(path.string());
  std::string name;
  for (std::uint64_t count = 0; file >> name >> count;)
    if (name == wanted) return count;
  return std::nullopt;
}

// A container does not see the directories of its parents. Version 1 tells their limit in
// memory.stat.
GroupLimits limits_of_one_group(const Path& group, bool is_version_1) {
  if (!is_version_1)
    return {limit_in_file(group / "memory.max"), limit_in_file(group / "memory.high")};
  const auto of_parents = counter_in_file(group / "memory.stat", "hierarchical_memory_limit");
  return {
      std::min(limit_in_file(group / "memory.limit_in_bytes"), of_parents.value_or(UINT64_MAX))};
}

std::uint32_t in_mib(std::uint64_t bytes) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(bytes >> 20U, UINT32_MAX));
}

}  // namespace

GroupLimits group_limits(const std::string& root) {
  GroupLimits lowest;
  for (const ControlGroup& group : control_groups("memory", root)) {
    const GroupLimits own = limits_of_one_group(group.directory, group.is_version_1);
    lowest = {std::min(lowest.kill_bytes, own.kill_bytes),
              std::min(lowest.throttle_bytes, own.throttle_bytes)};
  }
  return lowest;
}

// The limit that only throttles does not count here, because it has ended no process.
MemoryFacts memory_facts() {
  static const MemoryFacts facts{
      in_mib(std::min({machine_memory_bytes(), group_limits().kill_bytes,
                       limit_of_process(RLIMIT_AS), limit_of_process(RLIMIT_DATA)})),
      static_cast<std::uint32_t>(counter_in_file("/proc/vmstat", "oom_kill").value_or(0))};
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
  const GroupLimits groups = group_limits();
  const std::uint64_t resident_limit =
      std::min({machine_memory_bytes(), groups.kill_bytes, groups.throttle_bytes});
  return std::ranges::max({MemoryUse{(resident - of_files) * page_bytes, resident_limit},
                           MemoryUse{mapped * page_bytes, limit_of_process(RLIMIT_AS)},
                           MemoryUse{data * page_bytes, limit_of_process(RLIMIT_DATA)}},
                          {}, [](MemoryUse one) {
                            return static_cast<double>(one.used_bytes) /
                                   (static_cast<double>(one.limit_bytes) + 1);
                          });
}

}  // namespace varve
