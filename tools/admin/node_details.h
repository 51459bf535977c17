// Reads NodeFinding::details, the status that nodes of all releases send as JSON. The text may be
// malformed. A field that is absent, or has another type, stays empty. So does each field that no
// command prints or judges.
#pragma once

#include <string>

#include "journal/node/copy/node_status.h"
#include "journal/quorum/node_findings.h"

namespace varve {

// Without journals. The version is empty when the node has told nothing.
NodeStatus parse_node_status(const std::string& details);
JournalCopyStatus parse_copy_status(const std::string& details, const std::string& journal);

// A node of 0.3.0 has its verdict only in its status, and not in its roll call.
void add_old_verdicts(QuorumFindings& findings);

}  // namespace varve
