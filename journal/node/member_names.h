// A node connects to another member only when it misses something, and that is mostly after a
// failure. The name server may have failed too by then. So the node looks their names up before.
//
// Threads: the event loop's.
// Bounds:  one look-up in a second of each name that has no address yet.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/hosted_journals.h"

namespace varve {

// Goes on until the task is dropped. The journals outlive it.
Task<void> keep_knowing_members(Seams seams, HostedJournals& journals);

}  // namespace varve
