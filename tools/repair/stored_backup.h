// What `varve backup` does with a backup in the layout of a store.
#pragma once

#include "tools/repair/backup.h"

namespace varve {

// `to` is a store or a directory.
Task<Result<void>> back_up_to_store(JournalConsole& console, JournalUrl journal, JournalUrl to,
                                    BackupOptions options);

}  // namespace varve
