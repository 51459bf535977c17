// Reads NodeFinding::details, the status that a node sends as JSON. The text may be
// malformed. A field that is absent, or has another type, stays empty. So does each field that no
// command prints or judges.
#pragma once

#include <string>

#include "journal/node/copy/node_status.h"

namespace varve {

// Without journals. The version is empty when the node has told nothing.
NodeStatus parse_node_status(const std::string& details);
JournalCopyStatus parse_copy_status(const std::string& details, const std::string& journal);

}  // namespace varve
