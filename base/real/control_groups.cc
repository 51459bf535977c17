#include "base/real/control_groups.h"

#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <fstream>
#include <thread>

#include "base/path.h"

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
    Path top = root + "/sys/fs/cgroup";
    if (is_version_1) top /= std::string(controller);
    for (Path group = line.substr(line.find('/') + 1);; group = group.parent_path()) {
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
      std::ifstream((group.directory / "cpu.cfs_quota_us").string()) >> quota;
      std::ifstream((group.directory / "cpu.cfs_period_us").string()) >> period;
    } else {
      std::ifstream((group.directory / "cpu.max").string()) >> quota >> period;
    }
    if (quota > 0 && period > 0) cores = std::clamp<std::int64_t>(quota / period, 1, cores);
  }
  return static_cast<unsigned>(cores);
}

UsableResources usable_resources() {
  cpu_set_t allowed;
  // The call fails on a machine with more cores than the set can hold.
  const unsigned cores = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                             ? static_cast<unsigned>(CPU_COUNT(&allowed))
                             : std::thread::hardware_concurrency();
  UsableResources usable{std::clamp(cores, 1U, cores_of_groups())};
  rlimit addresses{};
  if (::getrlimit(RLIMIT_AS, &addresses) != 0 || addresses.rlim_cur == RLIM_INFINITY) return usable;
  // The stacks for one core need some 32 MiB. They and the arenas each get an eighth of the limit.
  const auto share = [&addresses](rlim_t bytes) {
    return static_cast<unsigned>(std::clamp<rlim_t>(addresses.rlim_cur / 8 / bytes, 1, 1024));
  };
  usable.cores = std::min(usable.cores, share(32U << 20U));
  usable.arenas = share(64U << 20U);
  return usable;
}

}  // namespace varve
