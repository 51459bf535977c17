// The commands of `varve journal`, `varve ha` and `varve rm`.
#pragma once

#include <chrono>
#include <string>

#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/console/commands.h"
#include "tools/view/journal_console.h"
#include "tools/view/viewer.h"

namespace varve {

// `varve journal fence`: takes a new epoch, so that no older writer can go on.
Task<void> journal_fence(JournalConsole& console);

// `varve journal fetch`: a copy of a journal in a directory, for the offline viewers.
Task<void> journal_fetch(JournalConsole& console);

// `varve journal follow`: prints transactions as they are committed.
// Ends behind --to, when the reader of the output has gone, or when the next transaction is purged.
Task<void> journal_follow(JournalConsole& console);

// `varve journal format`: makes a new journal on journal nodes, or moves an existing one there or
// back.
Task<void> journal_format(JournalConsole& console);

// Declares `varve ha ...` to the parser.
void add_ha_commands(CLI::App& app, Command& chosen);

// Declares `varve journal ...` to the parser.
void add_journal_commands(CLI::App& app, Command& chosen);

// `varve journal add|remove|replace`: the members of a quorum.
Task<void> journal_add(JournalConsole& console);
Task<void> journal_remove(JournalConsole& console);
Task<void> journal_replace(JournalConsole& console);

// `varve ha status|transfer|...`: the replicas of a state machine whose journal is on journal
// nodes.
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

// `varve rm`: moves the state of YARN's ResourceManager into a journal and out of it. Hadoop's own
// classes read and write the other store. So these commands run varve.hadoop.Tool from the jar.
void add_rm_commands(CLI::App& app, Command& chosen);

// `varve journal status`: all nodes of a journal side by side.
// Reports a problem when the journal could not serve a writer now.
Task<void> journal_status(JournalConsole& console);
// The same for any address. It fails also when a backup cannot be read.
Task<Result<void>> show_status(JournalConsole& console, std::string address);

}  // namespace varve
