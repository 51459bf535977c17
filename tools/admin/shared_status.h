// `varve journal status` of a journal in a shared directory.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

// Errors: the reason why no writer could take over the journal now.
Task<Result<void>> shared_status(JournalConsole& console, std::string path);

}  // namespace varve
