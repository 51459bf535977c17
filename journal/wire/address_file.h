// Saves the known addresses of host names (base/known_addresses.h) in a file on the process's own
// disk. With this file the process can start without a name server.
//
// Threads: the event loop's.
// Errors:  the file is only a hint, so a failure causes a warning and no error.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"

namespace varve {

// Loads the addresses that are saved in `directory` into the network's KnownAddresses.
Task<void> recall_addresses(Seams seams, std::string directory);

// Saves the known addresses whenever they change, until the task is dropped.
Task<void> keep_noting_addresses(Seams seams, std::string directory);

}  // namespace varve
