// What the viewers know about the resource manager's records (library/rm/rm.capnp). It stands here
// and not in that schema, so that it holds for the images of every release.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace varve {

// Empty for a type of another schema.
std::vector<std::string> rm_rules(std::uint64_t type_id);

}  // namespace varve
