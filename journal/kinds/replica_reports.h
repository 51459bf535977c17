// Lets the commands of an operator reach a replica whose journal holds no elections: one on
// file://, or on shared:// without ?elect=yes. The replica writes the same heartbeat object as in
// an election, and takes orders in the same way. It decides nothing by the objects of the others.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>

#include "base/seams.h"
#include "journal/journal.h"
#include "journal/journal_url.h"
#include "journal/wire/replica_links.h"

namespace varve {

// A command takes the replica for silent after `timeout`; 0 means the default. The result may
// outlive `journal`, but not `voice`. Precondition: the replicas of `url` do not elect.
kj::Own<ReplicaLinks> report_to_operators(Seams seams, const JournalUrl& url,
                                          std::chrono::milliseconds timeout, const Journal& journal,
                                          ElectionCallbacks& voice);

}  // namespace varve
