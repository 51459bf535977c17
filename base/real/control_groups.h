// The control groups of this process, and the cores that it may use.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/path.h"

namespace varve {

struct ControlGroup {
  Path directory;
  bool is_version_1 = false;
};

// The process's own groups, and their parents. A directory may be missing, as in a container.
// `root` comes before each path, for tests.
std::vector<ControlGroup> control_groups(std::string_view controller, const std::string& root = "");

// The lowest quota of processor time among those groups, in whole cores, but at least 1.
// UINT_MAX: no group has a quota.
unsigned cores_of_groups(const std::string& root = "");

// What the process may use under its affinity, its quota of processor time, and `ulimit -v`.
struct UsableResources {
  unsigned cores = 1;   // for the size of each pool; with 1 no thread spins
  unsigned arenas = 0;  // of malloc, which reserves 64 MiB of addresses for each; 0: any number
};
UsableResources usable_resources();

}  // namespace varve
