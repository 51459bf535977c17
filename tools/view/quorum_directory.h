// The images on the nodes of a quorum, as a directory that can only be read.
#pragma once

#include <kj/memory.h>

#include "base/disk.h"
#include "tools/view/quorum_place.h"

namespace varve {

// An image is read from its end, and a node sends it from its beginning. So open() fetches it into
// a file in $TMPDIR or /tmp. That file has no name: it is gone when it is closed or the process
// dies.
kj::Own<Directory> quorum_directory(Seams seams, QuorumPlace place);

}  // namespace varve
