// Makes a local directory ready to hold a backup.
//
// The directory may hold a backup in the old layout, with the folders "journal" and "images". Those
// folders stay whole under other names, and a restore reads them together with the new objects
// (R138 in docs/internals/backup-protocol.md). The caller creates the backup's VERSION between the
// two functions, so that the directory is a backup of one layout or the other after any crash.
//
// Threads: the event loop's.
// Durable: each rename, when its task resolves.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/admin/journal_source.h"

namespace varve {

// Renames the old layout's images, whose folder the new layout needs. Returns true if the old
// layout's log is still to be renamed.
// Errors: kExists: `path` holds something other than a backup of `source`; those of check_copy().
Task<Result<bool>> prepare_backup_directory(Seams seams, std::string path, JournalSource& source);

// Renames the old layout's log, so that nobody takes that log for the newest state.
Task<Result<void>> rename_earlier_log(Disk& disk, std::string path);

}  // namespace varve
