// `varve journal fence`: takes a new epoch, so that no older writer can go on.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

Task<void> journal_fence(JournalConsole& console);

}  // namespace varve
