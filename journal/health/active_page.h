// The page /active, for load balancers: which replica of each journal leads, as this node knows.
#pragma once

#include <string>
#include <vector>

#include "journal/node/copy/node_status.h"

namespace varve {

struct ActiveReport {
  bool good = false;  // each journal with replicas has one that leads; or the one asked for does
  std::vector<std::string> lines;
};

// `replica`: the name of the one that is asked for; empty: none.
ActiveReport report_active(const NodeStatus& status, const std::string& replica);

}  // namespace varve
