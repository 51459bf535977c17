// `varve journal follow`: prints transactions as they are committed.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

// Ends behind --to, when the reader of the output has gone, or when the next transaction is purged.
Task<void> journal_follow(JournalConsole& console);

}  // namespace varve
