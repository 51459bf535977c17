// `varve journal status`: all nodes of a journal side by side.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

// Reports a problem when the journal could not serve a writer now.
Task<void> journal_status(JournalConsole& console);
// The same for any address. It fails also when a backup cannot be read.
Task<Result<void>> show_status(JournalConsole& console, std::string address);

}  // namespace varve
