// Resolves the host names of the other members ahead of time. A node connects to another member
// only when the node lacks data, which mostly happens after a failure. By then the name server may
// have failed too.
//
// Threads: the event loop's.
// Bounds:  at most one look-up per second for each name that has no address yet.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/hosted_journals.h"

namespace varve {

// Runs until the task is dropped. `journals` must outlive the task.
Task<void> keep_knowing_members(Seams seams, HostedJournals& journals);

}  // namespace varve
