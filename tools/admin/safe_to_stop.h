// `varve ha safe-to-stop`: whether the journal goes on without some replicas and nodes.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/view/viewer.h"

namespace varve {

// A name stands for the replica and the nodes that have it, and for the nodes at that address or
// host. Waits at most `timeout` for the others to have all that is committed now. Reports a problem
// when the journal would stop, and when nothing has one of the names.
Task<void> ha_safe_to_stop(Viewer& console, JournalUrl journal, std::vector<std::string> names,
                           std::chrono::seconds timeout);

}  // namespace varve
