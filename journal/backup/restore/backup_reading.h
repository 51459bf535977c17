// Takes the inventory of a backup of any layout, for `varve restore` and `varve backup --verify`.
// read_backup() reads every frame, and prints a note for each corruption.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "journal/admin/work_watcher.h"
#include "journal/backup/restore/inventory.h"

namespace varve {

struct BackupReading {
  std::optional<TxId> to;
  std::optional<std::uint64_t> to_wall_us;  // read_backup() turns it into `to`
  std::string archived;                     // see RestoreOptions
  bool all_states = false;                  // false: may skip what a restore to `to` does not need
};

Task<Result<Inventory>> read_backup(WorkContext& context, JournalUrl url, BackupReading& wanted);

}  // namespace varve
