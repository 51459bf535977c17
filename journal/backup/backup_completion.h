// What the operator's commands do with the registered backups of a journal: complete them when the
// journal ends (R133), hand them to its new location (R134), and forget them.
//
// Threads: the event loop's.
// Errors:  those of the registry. The same call finishes interrupted work.
#pragma once

#include <string>

#include "journal/backup/move/journal_closing.h"
#include "journal/backup_registry.h"

namespace varve {

// Leaves out the forgotten backups. `ending` is from look_at_ending().
Task<Result<BackupEntries>> list_backups(Seams seams, JournalUrl url, JournalEnding ending);

// Brings each backup of a journal that has ended up to `ending.last`. This process makes the round
// if it finds the backup. Otherwise it asks the backup's own process, and waits while that process
// answers. Returns the entries as they are afterwards. `host` names this machine.
Task<Result<BackupEntries>> complete_backups(Seams seams, JournalUrl url, JournalEnding ending,
                                             std::string host, WorkWatcher& watcher);

// After a move. The purges of `to` then wait for each backup of `from`, which may still follow the
// old address.
Task<Result<void>> hand_over_backups(Seams seams, JournalUrl from, JournalUrl to,
                                     TransferOptions options, WorkWatcher& watcher);

// No purge and no removal waits for the backup in `target` any more. A process that still runs
// that backup registers it again, and may begin it anew (B5).
// Errors: kNotFound: the journal has no such backup.
Task<Result<void>> forget_backup(Seams seams, JournalUrl url, std::string target);

}  // namespace varve
