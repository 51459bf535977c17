// Finds the files that a path on the command line means.
#pragma once

#include <kj/memory.h>

#include <string>
#include <vector>

#include "base/disk.h"
#include "base/seams.h"
#include "base/task.h"
#include "varve/error.h"

namespace varve {

struct FoundFiles {
  kj::Own<Directory> directory;
  std::vector<std::string> names;  // by txid
  bool whole_directory = false;    // the path named a directory, not one file
};

// The path names a segment, a journal directory, or the directory that contains it as "journal". Of
// a directory the result has all segments, finalized ones and those in progress. A single file may
// have any name, and need not exist. Errors: kNotFound when a directory holds no segment.
Task<Result<FoundFiles>> find_segments(Disk& disk, std::string path);

// The same for images and "images". The address of a journal means the images in its directory, or
// else those beside it.
Task<Result<FoundFiles>> find_images(Disk& disk, std::string path);
// The same for every kind of place: also the images on the nodes of a quorum.
Task<Result<FoundFiles>> find_images(Seams seams, std::string place);

}  // namespace varve
