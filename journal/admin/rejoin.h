// Makes a node that has lost its copy a member again, without an operator (protocol R165). The
// steps are those of `varve journal remove` and `add`, so they need a leader and a majority of the
// others.
//
// Threads: the event loop's.
// Errors:  each failure is logged once, and the steps begin again.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"

namespace varve {

// Resolves when the node at `address` is a member. `has_lost_copy`: the caller has seen that in the
// node's own directory. The answer of the node is no proof, because its name may lead to another
// host.
Task<void> rejoin_quorum(Seams seams, JournalUrl url, std::string address, bool has_lost_copy);

}  // namespace varve
