// The object BACKUP of a backup in a store (docs/repair.md).
#pragma once

#include <cstdint>
#include <optional>

#include "journal/stored/stored_objects.h"

namespace varve {

inline constexpr const char* kBackupNoteObject = "BACKUP";

// What the last round has left in the backup: at this time the journal had no more than `txid`.
struct BackupNote {
  TxId txid;
  std::uint64_t wall_us = 0;
};

// nullopt: there is none, or it is torn.
Task<Result<std::optional<BackupNote>>> read_backup_note(StoredObjects& objects);
// Not durable. A note that is lost or old only says less, so kIo counts as a success.
Task<Result<void>> write_backup_note(StoredObjects& objects, BackupNote note);

}  // namespace varve
