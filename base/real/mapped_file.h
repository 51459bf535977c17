// Disk::map() on Linux.
#pragma once

#include <cstddef>
#include <string>

#include "base/disk.h"

namespace varve {

Result<kj::Own<MappedFile>> map_file(const std::string& path, std::size_t bytes);

}  // namespace varve
