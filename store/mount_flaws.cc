#include "store/mount_flaws.h"

#include <algorithm>
#include <string_view>

namespace varve {

bool is_nfs(const MountEntry& mount) {
  return mount.type == "nfs" || mount.type == "nfs4";
}

// The kernel lists no default, and has spellings of its own: four times for actimeo, "pos" for
// "positive", "vers" for "nfsvers".
std::vector<MountFlaw> flaws_of(const MountEntry& mount) {
  std::vector<MountFlaw> flaws;
  if (!is_nfs(mount)) return flaws;
  const auto has = [&mount](std::string_view option) {
    return std::ranges::find(mount.options, option) != mount.options.end();
  };
  const bool times_are_zero =
      has("acregmin=0") && has("acregmax=0") && has("acdirmin=0") && has("acdirmax=0");
  if (!times_are_zero && !has("noac"))
    flaws.push_back({true, "the NFS client caches attributes, so a fenced writer may continue",
                     "mount with actimeo=0"});
  if (!has("lookupcache=none") && !has("lookupcache=pos"))
    flaws.push_back({true, "the NFS client caches missing names, so a new writer may miss a log",
                     "mount with lookupcache=none"});
  if (has("nocto"))
    flaws.push_back({true, "the NFS client may show old bytes of a file that it opens",
                     "mount with cto, not nocto"});
  if (has("soft") || has("softerr"))
    flaws.push_back(
        {false, "the NFS mount is soft, so a slow server ends the term", "mount with hard"});
  if (mount.type == "nfs" || has("vers=4") || has("vers=4.0"))
    flaws.push_back({false,
                     "NFS before version 4.1 has no sessions, so a repeated request may fail",
                     "mount with nfsvers=4.1 or higher"});
  return flaws;
}

}  // namespace varve
