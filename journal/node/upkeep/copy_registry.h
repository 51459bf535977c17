// One node's copy of the registry of backups. The node merges what its clients send, and answers
// with the result. So each client spreads the newest entries among the nodes (R130).
//
// Threads: the event loop's.
// Durable: as far as the disk allows. A full or failing disk still leaves the entries in memory.
#pragma once

#include <string>

#include "base/tasks.h"
#include "base/turns.h"
#include "journal/backup_registry.h"

namespace varve {

class CopyRegistry final : public BackupRegistry {
 public:
  CopyRegistry(Seams seams, std::string directory);

  Task<Result<BackupEntries>> all() override { return exchange({}); }
  Task<Result<void>> store(BackupEntry entry) override;
  // Merges `news`, and returns all entries.
  Task<Result<BackupEntries>> exchange(BackupEntries news);

 private:
  Task<Result<BackupEntries>> merge(BackupEntries news);

  kj::Own<BackupRegistry> files_;
  bool is_loaded_ = false;
  BackupEntries entries_;
  Turns turns_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
