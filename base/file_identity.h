// Tells a file from a copy of that file. A rename and a reboot keep the identity of a file, so the
// identity has no path and no device number.
#pragma once

#include <kj/async.h>

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct FileIdentity {
  std::uint64_t inode = 0;
  std::uint64_t birth_ns = 0;  // since 1970; 0: the file system does not tell
};

// The birth time decides if both have one: a copy may get the inode number of a deleted original,
// and some file systems number their inodes anew at each mount.
inline bool is_same_file(FileIdentity a, FileIdentity b) {
  return a.birth_ns != 0 && b.birth_ns != 0 ? a.birth_ns == b.birth_ns : a.inode == b.inode;
}

// A Directory that knows the identities of its files has this interface too.
class IdentifyingDirectory {
 public:
  virtual kj::Promise<Result<FileIdentity>> identity_of(std::string name) = 0;

 protected:
  ~IdentifyingDirectory() = default;
};

}  // namespace varve
