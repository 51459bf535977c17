// Reads the file of an image as the pieces that ImageDirectory::receive() takes.
#pragma once

#include <cstdint>

#include "base/disk.h"
#include "fsimage/image_directory.h"

namespace varve {

// The file has `bytes`, and outlives the pieces. kNotFound: it has become shorter.
ImagePieces pieces_of_file(File& file, std::uint64_t bytes);

}  // namespace varve
