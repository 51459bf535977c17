// The members of a quorum as the holders of a replica's images. The replica sends an image to one
// member, and the others fetch it there.
//
// Threads: the event loop's.
// Durable: no member purges its log before it has an image (protocol R40).
#pragma once

#include <chrono>
#include <string>

#include "journal/open/host_images.h"

namespace varve {

// `journal` has this name, and outlives the result. `patience`: with a member.
kj::Own<ImageHolders> members_as_holders(
    Seams seams, const Journal& journal, std::string name,
    std::chrono::nanoseconds patience = std::chrono::seconds(5));

}  // namespace varve
