// `varve backup --verify`: does all that a restore does but the writing, and prints the spans of
// time that a restore can reach. It changes nothing.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

// Fails when the newest state cannot be restored. `journal` may be empty; else it fails also when
// the backup does not end in the history of that journal.
Task<Result<void>> verify_backup(JournalConsole& console, std::string backup, std::string journal);

}  // namespace varve
