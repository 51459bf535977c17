// What `varve backup` and `varve restore` do with a backup in the layout of a store.
#pragma once

#include "tools/repair/backup.h"
#include "tools/repair/inventory.h"

namespace varve {

// `to` is a store or a directory.
Task<Result<void>> back_up_to_store(JournalConsole& console, JournalUrl journal, JournalUrl to,
                                    BackupOptions options);

// Reads every frame. Damage gets a note, and the reading goes on with the next segment.
Task<Result<void>> add_stored_log(JournalConsole& console, JournalUrl url, Inventory& all);
// Adds the newest good image up to `most`, if there is one. To be called after add_stored_log().
Task<Result<void>> add_stored_image(JournalConsole& console, JournalUrl url, TxId most,
                                    Inventory& all);

}  // namespace varve
