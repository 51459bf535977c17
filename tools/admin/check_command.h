// `varve journal check`: tests whether a store keeps the rules that a journal needs.
#pragma once

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

Task<void> journal_check(JournalConsole& console);

}  // namespace varve
