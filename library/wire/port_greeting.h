// Tries a replica's port as a client would: it connects, greets, and hears the answer. It submits
// nothing.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "library/wire/submit_wire.h"

namespace varve {

// kPermission: the replica has taken the connection, and this certificate may not submit. kBusy:
// the replica has no room. The caller sets the timeout.
Task<Result<submit_wire::ReplicaState>> greet_replica(Seams seams, std::string address);

}  // namespace varve
