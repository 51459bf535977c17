// `varve journal status` of a journal in a shared directory.
#pragma once

#include "journal/view/kind_status.h"
#include "tools/view/journal_console.h"

namespace varve {

void print_shared_status(JournalConsole& console, const SharedStatus& status);

}  // namespace varve
