// Mounts of NFS, with their options as Linux lists them.
#pragma once

#include "base/disk.h"

namespace varve {

// nfsvers=4.2,hard,actimeo=0,lookupcache=none
inline MountEntry fit_nfs_mount() {
  return {"nfs4",
          {"rw", "vers=4.2", "acregmin=0", "acregmax=0", "acdirmin=0", "acdirmax=0", "hard",
           "proto=tcp", "lookupcache=none", "local_lock=none"}};
}

inline MountEntry default_nfs_mount() {
  return {"nfs4", {"rw", "vers=4.2", "hard", "proto=tcp", "local_lock=none"}};
}

}  // namespace varve
