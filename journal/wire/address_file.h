// The known addresses of host names (base/known_addresses.h), noted on the process's own disk. With
// this file a start needs no name server.
//
// Threads: the event loop's.
// Errors:  the file is only a hint, so a failure causes a warning and no error.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"

namespace varve {

// Gives the network the addresses that are noted in the directory.
Task<void> recall_addresses(Seams seams, std::string directory);

// Notes them whenever they have changed, until the task is dropped.
Task<void> keep_noting_addresses(Seams seams, std::string directory);

}  // namespace varve
