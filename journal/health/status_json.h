// A node's status as JSON, for /status and the status page. docs/operating/monitoring.md describes
// the fields.
#pragma once

#include <string>

#include "journal/health/process_facts.h"
#include "journal/node/copy/node_status.h"

namespace varve {

// Integers beyond 2^53 are strings of digits. 128-bit numbers are strings of 32 hexadecimal digits.
std::string status_json(const NodeStatus& status, const ProcessFacts& process);

}  // namespace varve
