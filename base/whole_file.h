// Reads a small file of the user's, such as one with keys. It blocks.
#pragma once

#include <cstddef>
#include <string>

#include "varve/error.h"

namespace varve {

// All of the file or pipe, and never a part of it. Errors: kNotFound, kTooLarge, and those of the
// operating system. The text has only the cause: "Permission denied", "more than 4096 bytes".
Result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max);

}  // namespace varve
