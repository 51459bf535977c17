// Asks each node of a quorum once about its copy of one journal. Moves, changes of members and
// recovery use this. The tools for health use journal/kinds/replica_survey.h.
//
// Threads: the event loop's.
// Errors:  a node that does not answer is a finding, not an error.
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/quorum/status/node_findings.h"

namespace varve {

// Asks all nodes that `url` names, at once, and then the members that their journal names. Waits at
// most `patience` for each.
Task<QuorumFindings> survey_quorum(Seams seams, JournalUrl url, std::chrono::nanoseconds patience);

}  // namespace varve
