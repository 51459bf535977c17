// Whether a mount has the options that a directory needs which several machines share. Only those
// of NFS are known here; docs/operating/shared-directory.md gives the reasons.
#pragma once

#include <string>
#include <vector>

#include "base/disk.h"

namespace varve {

struct MountFlaw {
  bool is_unfit = false;  // it can lose acknowledged transactions; else it can only end a term
  std::string text;
  std::string remedy;  // names the option

  std::string line(const std::string& path) const { return path + ": " + text + "; " + remedy; }
};

bool is_nfs(const MountEntry& mount);
std::vector<MountFlaw> flaws_of(const MountEntry& mount);

}  // namespace varve
