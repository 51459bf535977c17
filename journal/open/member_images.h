// The images of a resource manager whose log is on a quorum. Its own directory is a cache of what
// the members keep: an image that is saved here is sent to one member, and the others fetch it
// there. An image that is missing here is fetched from a member.
//
// Owns:    the directory; the sending under way.
// Threads: the event loop's.
// Durable: save(): in the own directory. A member has the image some time later, and the log below
//          it is purged on no disk without an image (protocol R40).
// Errors:  a member that takes no image is no error of save(): it is said once, and tried again.
#pragma once

#include <chrono>
#include <string>

#include "journal/open/cached_images.h"

namespace varve {

struct MemberImagesOptions : CachedImagesOptions {
  std::chrono::nanoseconds patience = std::chrono::seconds(5);  // with a member
  // With members that do not say which images they have, while a start can do without.
  std::chrono::nanoseconds short_patience = std::chrono::milliseconds(500);
};

class MemberImages final : public CachedImages {
 public:
  // `name`: of the journal, which outlives this.
  MemberImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal, std::string name,
               MemberImagesOptions options = {});
};

}  // namespace varve
