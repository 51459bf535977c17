// How the work on an image leaves the disk to a log on the same disk: it reads and writes small
// pieces, with a pause before each.
#pragma once

#include <kj/async.h>

#include <cstddef>
#include <functional>

namespace varve {

// Called before each piece of at most kGiveWayBytes; the piece waits for the promise. Empty: there
// is no log on the disk, and pieces are large.
using GiveWay = std::function<kj::Promise<void>()>;
inline constexpr std::size_t kGiveWayBytes = 512u << 10;

}  // namespace varve
