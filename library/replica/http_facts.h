// Keeps up to date what the threads of the HTTP port know of their replica.
//
// Threads: the event loop's.
#pragma once

#include <functional>

#include "base/clock.h"
#include "base/task.h"
#include "library/port/port_load.h"
#include "library/roles/election.h"
#include "library/roles/replica_core.h"

namespace varve {

// Runs until it is dropped. The references, and what `hears_leader` uses, outlive the task.
Task<void> keep_http_informed(SharedWithHttp& http, Clock& clock, ReplicaCore& core,
                              const Election& election, std::function<bool()> hears_leader);

}  // namespace varve
