// `varve journal status` for a journal or a backup in a store.
#pragma once

#include "journal/view/kind_status.h"
#include "tools/view/journal_console.h"

namespace varve {

void print_stored_status(JournalConsole& console, const std::string& address,
                         const StoredStatus& status);

}  // namespace varve
