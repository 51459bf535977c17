// Files that somebody deletes or moves aside under a running process, and what they held then.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "tests/support/sim/sim_disk.h"

namespace varve {

class LostFiles {
 public:
  enum class How : bool { kDeleted, kMoved };

  // The disk outlives it.
  explicit LostFiles(SimDisk& disk) : disk_(disk) {}

  // Takes each file of the directory whose name begins with the prefix.
  void take(const std::string& directory, const std::string& prefix, How how);
  bool any() const { return !held_.empty(); }
  // Each file comes back with the bytes that it had when it was taken. So what the process wrote to
  // it later is gone, as it would be for a restart. Temporary files stay away.
  void put_back();

 private:
  SimDisk& disk_;
  std::map<std::string, std::vector<std::byte>> held_;  // by path
  std::vector<std::string> moved_to_;
};

}  // namespace varve
