// A backup's side of the journal's registry of backups (R130). It keeps the backup's entry there,
// reports how far the backup has come, and fetches the requests for a round.
//
// Threads: the event loop's. Calls take turns.
#pragma once

#include <optional>
#include <string>

#include "base/turns.h"
#include "journal/backup_registry.h"

namespace varve {

class BackupRegistration {
 public:
  // `blank` has the key, the target and the host of this process's entry.
  BackupRegistration(kj::Own<BackupRegistry> registry, BackupEntry blank)
      : registry_(kj::mv(registry)), blank_(std::move(blank)) {}

  // Creates or repairs the entry, and returns its request. From now on the process owns the entry.
  Task<Result<BackupEntry::Request>> renew(bool is_copying);
  // Returns the entry's request, and writes nothing.
  Task<Result<BackupEntry::Request>> peek();
  // Records in each entry of this backup that it needs no frame up to `txid`. A backup by hand
  // owns no entry, but so completes the entry of a continuous backup in the same target.
  Task<Result<void>> report(Uuid backup_id, TxId txid);

 private:
  BackupEntry as_own(const std::optional<BackupEntry>& found) const;
  bool is_of_this_backup(const BackupEntry& entry) const;

  kj::Own<BackupRegistry> registry_;
  BackupEntry blank_;  // with the id and the txid of the last report
  bool owns_entry_ = false;
  Turns turns_;
};

}  // namespace varve
