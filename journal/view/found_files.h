// Finds the files that a path on the command line means.
#pragma once

#include <kj/memory.h>

#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"

namespace varve {

struct FoundFiles {
  kj::Own<Directory> directory;
  std::vector<std::string> names;  // by txid
  bool whole_directory = false;    // the path named a directory, not one file
  // Of each file, at most. Each open() of one name begins with the next copy.
  std::size_t copies = 1;
};

// The path names a segment, a journal directory, or the directory that contains it as "journal". Of
// a directory the result has all segments, finalized ones and those in progress. A single file may
// have any name, and need not exist. Errors: kNotFound when a directory holds no segment.
Task<Result<FoundFiles>> find_segments(Disk& disk, std::string path);

// The same for images and "images".
Task<Result<FoundFiles>> find_image_files(Disk& disk, std::string path);

}  // namespace varve
