// Whether a start would find an image in a folder (protocol R140).
#pragma once

#include <cstdint>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "fsimage/image_directory.h"

namespace varve {

// A stop must be quick, so it reads an image or segments from a store only up to this size.
inline constexpr std::uint64_t kReadAtStopBytesMax = 16U << 20U;

// Lists the folder as a start does, and changes nothing. True: an image of the journal of `state`
// is at or above `least`. The result is true for txid 0, which needs no image.
Task<bool> has_image_from(Seams seams, std::string folder, ImagePoint state, TxId least);

}  // namespace varve
