// `varve ha safe-to-stop`: whether the journal goes on without some replicas and nodes.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/view/viewer.h"

namespace varve {

struct StopVerdict {
  std::optional<std::string> objection;  // why the journal would stop, or nobody knows
  // What could not be tried from here, if that is the only objection.
  std::vector<std::string> untried;
  std::set<std::string> replicas;  // that would stop
  std::set<std::string> nodes;     // their addresses
  std::string leader;
  bool has_nodes = false;
};

// A name stands for the replicas and the nodes that have it, or that are at that address or on that
// host. A name that stands for nothing is an objection. Waits at most `timeout` for an objection to
// go, and some seconds for a test record and the next tries of a standby (protocol R93).
Task<StopVerdict> judge_stop(Seams seams, JournalUrl journal, std::vector<std::string> names,
                             std::chrono::seconds timeout);

// Prints that verdict. An objection is a problem.
Task<void> ha_safe_to_stop(Viewer& console, JournalUrl journal, std::vector<std::string> names,
                           std::chrono::seconds timeout);

}  // namespace varve
