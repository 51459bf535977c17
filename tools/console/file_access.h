// For commands that replace a file by a rename.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

// Gives `draft` the owner, the group, the mode and the ACL of `original`, if that exists.
// kPermission: this user may not give a file that owner or group. The rest is done all the same.
Result<void> copy_file_access(const std::string& original, const std::string& draft);

}  // namespace varve
