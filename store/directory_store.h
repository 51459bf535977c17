// A store in a directory, with a file for each object: for backups, and for the images and notes
// of a shared directory.
#pragma once

#include <string>

#include "store/store.h"

namespace varve {

// The first write makes the directory, if its parent exists.
kj::Own<AsyncStore> directory_store(Seams seams, std::string path);

}  // namespace varve
