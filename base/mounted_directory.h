// What a Directory can tell besides, if it lies in a file system that the machine has mounted.
#pragma once

#include <optional>
#include <string>

#include "base/disk.h"

namespace varve {

class MountedDirectory {
 public:
  // The type of the file system, if other machines may mount it too and do not see the lock of
  // Directory::lock(). Only a handle from Disk::create_directory() knows it.
  virtual std::optional<std::string> network_file_system() const = 0;

 protected:
  ~MountedDirectory() = default;
};

inline std::optional<std::string> network_file_system_of(const Directory& directory) {
  const auto* mounted = dynamic_cast<const MountedDirectory*>(&directory);
  return mounted != nullptr ? mounted->network_file_system() : std::nullopt;
}

}  // namespace varve
