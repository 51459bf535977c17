// Tells one build of the running program from another.
#pragma once

#include <cstdint>

namespace varve {

// Of the program and the shared libraries that are loaded now, by the linker's build ids. A file
// without one counts by the sizes of its segments.
std::uint64_t build_id();

}  // namespace varve
