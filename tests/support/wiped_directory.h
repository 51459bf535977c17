// A disk that was replaced by an empty one, or a directory that an operator has deleted.
#pragma once

#include <string>

#include "tests/support/sim/sim_disk.h"

namespace varve {

// Removes every file in the directory and below it.
inline void wipe_directory(SimDisk& disk, const std::string& directory) {
  for (const std::string& name : disk.list(directory)) {
    const std::string path = directory + "/" + name;
    if (disk.exists(path))
      disk.remove_file(path);
    else
      wipe_directory(disk, path);
  }
}

}  // namespace varve
