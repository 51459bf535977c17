// Removes the old history of a backup in a store. Only the retention rule that is stored in the
// backup decides what is removed (B10), and the log after the oldest image always stays (B4). In
// each round, settle() reads that rule and stores the operator's changes. Then remove_old() finds
// the oldest image that the rule keeps, and removes the images and the log below it. The rules are
// in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. One task at a time, which may be dropped at any step.
// Durable: a rule, or the time at which an image was taken, when the task that stores it resolves.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "journal/backup/copy/stored_intake.h"
#include "journal/stored/backup_note.h"

namespace varve {

class BackupRetention {
 public:
  // The arguments are the operator's changes to the stored rule. 0 and nullopt change nothing.
  BackupRetention(std::uint32_t images_kept, std::optional<std::chrono::seconds> history)
      : wished_images_(images_kept), wished_history_(history) {}

  // Reads the rule, and stores it if it is new, was lost, or is changed by the operator. Each
  // process stores its changes only once, so the latest change wins. A backup without a rule gets
  // the default rule only if the operator asks for a change or `lasts` is set. `lasts` means that
  // this process will make more rounds.
  Task<Result<void>> settle(StoredLog& log, bool lasts);
  // The rule as of the last settle(). nullopt: there is no rule, so nothing is removed.
  const std::optional<BackupRule>& rule() const { return rule_; }
  // Precondition: settle() has succeeded for this backup.
  Task<Result<void>> remove_old(StoredIntake& backup);

 private:
  bool has_requested_rule() const { return wished_images_ > 0 || wished_history_; }
  Task<Result<std::optional<BackupRule>>> unstored_rule(StoredLog& log, bool lasts);
  Task<Result<void>> date_images(StoredObjects& objects, const std::vector<StoredImage>& held);
  Task<Result<std::size_t>> images_for_history(StoredObjects& objects,
                                               std::vector<StoredImage> held);
  Task<Result<TxId>> oldest_kept(StoredLog& log);

  std::uint32_t wished_images_;
  std::optional<std::chrono::seconds> wished_history_;
  std::optional<BackupRule> rule_;
  StoreNames names_;  // in the folder "retention", as settle() has listed them
  TxId cleared_;      // nothing below this image is left to remove
  // When the backup had each image at the latest, by Clock::since_boot().
  std::map<TxId, std::chrono::nanoseconds> taken_at_;
};

}  // namespace varve
