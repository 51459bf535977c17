// `varve journal format`: makes a new journal on journal nodes, or moves an existing one there or
// back.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

Task<void> journal_format(JournalConsole& console);

}  // namespace varve
