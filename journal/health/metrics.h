// A node's status as metrics for Prometheus: what /metrics serves. docs/reference/metrics.md lists
// the families.
#pragma once

#include <string>

#include "journal/health/process_facts.h"
#include "journal/node/copy/node_status.h"

namespace varve {

std::string metrics_text(const NodeStatus& status, const ProcessFacts& process);

}  // namespace varve
