// `varve ha status|transfer|...`: the replicas of a state machine whose journal is on journal
// nodes.
#pragma once

#include <chrono>
#include <string>

#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/view/viewer.h"

namespace varve {

// Reports a problem when no replica leads, and when two copies have two histories. `as_metrics`:
// for Prometheus, and then it reports none.
Task<void> ha_status(Viewer& console, JournalUrl journal, bool as_metrics = false);

// Lets the replica of the name `to` lead, and prints how long that took.
Task<void> ha_transfer(Viewer& console, JournalUrl journal, std::string to);

// No replica takes over by itself for so long; 0: they do again.
Task<void> ha_pause(Viewer& console, JournalUrl journal, std::chrono::seconds time);

// Changes nothing when the log would need a level that somebody cannot read.
Task<void> ha_set_lease(Viewer& console, JournalUrl journal, std::chrono::milliseconds lease);

// Lets the active replica put its program in force. On a quorum it then raises the log's level to
// the newest that this replica knows, when all can read it. `force`: see wire::ReplicaOrder.
Task<void> ha_finalize_upgrade(Viewer& console, JournalUrl journal, bool force = false);

// Lets the active replica make an image, and waits for it.
Task<void> ha_checkpoint(Viewer& console, JournalUrl journal);

// Waits until a replica leads that is not `other_than`, and prints its name and address. Reports a
// problem after `timeout`.
Task<void> ha_wait_active(Viewer& console, JournalUrl journal, std::chrono::seconds timeout,
                          std::string other_than);

}  // namespace varve
