// Keeps a backup of a journal of any kind in a store, round after round. It reads the journal as a
// viewer does, so no commit waits for it. Its rules, B1 to B11, are in
// docs/internals/backup-protocol.md.
//
// Threads: the event loop's. One round at a time, which may be dropped at any step. Several
//          processes may work on one backup.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "backup/move/journal_ends.h"
#include "backup/stored_backup.h"
#include "varve/engine.h"

namespace varve {

struct BackupPlan {
  JournalUrl journal;
  std::string images;  // a folder with images beside those that the journal keeps; may be empty
  JournalUrl target;   // from parse_backup_address()
  std::chrono::nanoseconds interval{0};
  // These change the rule that the backup has stored. 0 and nullopt leave it as it is.
  std::uint32_t images_kept = 1;
  std::optional<std::chrono::seconds> history;
  WorkWatcher* watcher = nullptr;  // hears how far a copy has come
};

struct BackupState {
  Status::Backup status;                 // without its age
  std::chrono::nanoseconds complete_at;  // by Clock::since_boot()

  Status::Backup at(std::chrono::nanoseconds since_boot) const;
};

class RunningBackup {
 public:
  // `changed` hears of each new state, and may be empty.
  RunningBackup(Seams seams, BackupPlan plan, std::function<void(const BackupState&)> changed);
  ~RunningBackup() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  // Adds what is new, mends what is lost, and removes what is too old. kExists: the target is no
  // backup of this journal; kRefused: the journal has moved; kDamaged: the newest state is lost.
  Task<Result<void>> round();
  // A round that copies only what a restore needs, and removes nothing.
  Task<Result<void>> last_round();
  // Makes a round in each interval in which `wanted` says so, and logs the failures. It never ends.
  Task<void> keep(std::function<bool()> wanted);

  Status::Backup status() const { return state_.at(seams_.clock.since_boot()); }

 private:
  Task<Result<void>> copy_and_tidy();
  Task<Result<void>> open_source();
  Task<bool> recall_members(bool from_backup);
  void set_running(bool running);
  void tell() const;

  Seams seams_;
  const BackupPlan plan_;
  const std::function<void(const BackupState&)> changed_;
  BackupState state_;
  bool ending_ = false;
  bool lasts_ = false;             // keep() runs
  JournalUrl journal_;             // with the members that were seen last
  kj::Own<JournalSource> source_;  // null: to be opened
  StoredBackup backup_;
};

}  // namespace varve
