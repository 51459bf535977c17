#include "base/real/control_groups.h"

#include <sched.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <fstream>
#include <thread>

namespace varve {

// Each line is "number:controllers:path". The line of version 2 names no controller.
std::vector<ControlGroup> control_groups(std::string_view controller, const std::string& root) {
  std::vector<ControlGroup> groups;
  std::ifstream lines(root + "/proc/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    std::string controllers = line.substr(0, line.find(":/")) + ",";
    std::ranges::replace(controllers, ':', ',');
    const bool is_version_1 = controllers.find("," + std::string(controller) + ",") != line.npos;
    if (!is_version_1 && !line.starts_with("0::/")) continue;
    std::filesystem::path top = root + "/sys/fs/cgroup";
    if (is_version_1) top /= controller;
    for (std::filesystem::path group = line.substr(line.find('/') + 1);;
         group = group.parent_path()) {
      groups.push_back({top / group, is_version_1});
      if (!group.has_relative_path()) break;
    }
  }
  return groups;
}

// A group without a quota has the word "max", or -1.
unsigned cores_of_groups(const std::string& root) {
  std::int64_t cores = UINT_MAX;
  for (const ControlGroup& group : control_groups("cpu", root)) {
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (group.is_version_1) {
      std::ifstream(group.directory / "cpu.cfs_quota_us") >> quota;
      std::ifstream(group.directory / "cpu.cfs_period_us") >> period;
    } else {
      std::ifstream(group.directory / "cpu.max") >> quota >> period;
    }
    if (quota > 0 && period > 0) cores = std::clamp<std::int64_t>(quota / period, 1, cores);
  }
  return static_cast<unsigned>(cores);
}

unsigned usable_cores() {
  cpu_set_t allowed;
  // The call fails on a machine with more cores than the set can hold.
  const unsigned cores = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                             ? static_cast<unsigned>(CPU_COUNT(&allowed))
                             : std::thread::hardware_concurrency();
  return std::min(cores, cores_of_groups());
}

}  // namespace varve
