// `varve journal status` for a journal or a backup in a store.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

// Fails when a journal could not serve a writer, and when a backup cannot be read.
Task<Result<void>> stored_status(JournalConsole& console, JournalUrl url);

}  // namespace varve
