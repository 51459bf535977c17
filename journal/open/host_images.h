// The images of a replica whose directory lies in that of a journal node. The host keeps each image
// once, in the node's folder (protocol R120). The replica reads it there, and hands over each image
// that it has made or fetched.
//
// A hard link lasts only for one load or one handover. Releases up to 0.5.0 shorten an old image
// before they remove it, so after a rollback a lasting link would lose its content.
//
// Threads: the event loop's.
// Errors:  an image that the node does not take stays with the replica.
#pragma once

#include <cstddef>
#include <string>

#include "fsimage/image_directory.h"
#include "journal/journal.h"

namespace varve {

struct HostImagesOptions {
  std::string directory;  // of `own`
  std::string journal;    // its name
  std::size_t images_kept = 2;
};

// Returns `own` itself, unless its directory has the name kImagesOfService. The result is the own
// directory for MemberImages. `journal` must outlive it.
kj::Own<ImageDirectory> shared_with_node(Seams seams, kj::Own<ImageDirectory> own,
                                         const Journal& journal, HostImagesOptions options);

}  // namespace varve
