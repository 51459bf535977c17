// Removes the history of a backup in a store by the rule that is stored there, and by no other
// (rules B4 and B10 of docs/internals/backup-protocol.md).
//
// Threads: the event loop's. One task at a time, which may be dropped at any step.
// Durable: a rule and the time of an image, when the task that has stored them resolves.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "backup/copy/stored_intake.h"
#include "journal/stored/backup_note.h"

namespace varve {

class BackupRetention {
 public:
  // What the operator has asked for. An `images_kept` of 0 asks for nothing.
  BackupRetention(std::uint32_t images_kept, std::optional<std::chrono::seconds> history)
      : wished_images_(images_kept), wished_history_(history) {}

  // Learns the rule, and stores it when it is new, lost or changed by the wish. A wish counts once,
  // so the last one wins. Only a process that `lasts` gives an older backup the default rule.
  Task<Result<void>> settle(StoredLog& log, bool lasts);
  // As of the last settle(). nullopt: nothing is removed.
  const std::optional<BackupRule>& rule() const { return rule_; }
  // Precondition: settle() has succeeded for this backup.
  Task<Result<void>> remove_old(StoredIntake& backup);

 private:
  bool has_wish() const { return wished_images_ > 0 || wished_history_; }
  Task<Result<std::optional<BackupRule>>> unstored_rule(StoredLog& log, bool lasts);
  Task<Result<std::size_t>> images_for_history(StoredObjects& objects,
                                               std::vector<StoredImage> held);
  Task<Result<TxId>> oldest_kept(StoredLog& log);

  std::uint32_t wished_images_;
  std::optional<std::chrono::seconds> wished_history_;
  std::optional<BackupRule> rule_;
  StoreNames names_;  // in the folder "retention", as settle() has listed them
  TxId cleared_;      // nothing below this image is left to remove
};

}  // namespace varve
