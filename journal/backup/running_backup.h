// A continuous backup, which copies a journal of any kind into a store, round after round. A round
// opens the journal and the StoredBackup, runs a BackupRound, records its end in the backup, copies
// the newest image, and removes old history. A round is retried when it has raced with a purge or
// another process, or has found corruption to repair. The journal is read without a lock, so no
// commit waits for the backup. A purge does wait: the backup reports its progress to the journal's
// registry, and makes a round when the registry asks for one. The rules are in
// docs/internals/backup-protocol.md.
//
// Threads: the event loop's. One round at a time, which may be dropped at any step. Several
//          processes may work on one backup.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/recurring_failure.h"
#include "base/signal.h"
#include "base/turns.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/backup/stored_backup.h"
#include "journal/backup_registry.h"
#include "varve/engine.h"

namespace varve {

// A backup's side of the journal's registry of backups (R130). It keeps the backup's entry there,
// reports how far the backup has come, and fetches the requests for a round.
//
// Threads: the event loop's. Calls take turns.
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
  // With txid 0 the entry keeps its id, because only an order ends what the journal knows (B5).
  Task<Result<void>> report(Uuid backup_id, TxId txid);
  // Another process may have reported since, so the last report must not repair the entry.
  void drop_last_report();

  // What the journal knows of the target.
  struct Known {
    std::optional<BackupEntry> own;   // this process's entry, also if it is forgotten
    std::optional<BackupEntry> some;  // an entry that says that the target has had a backup
  };
  // A backup by hand never registers, so it has no entry of its own.
  Task<Result<Known>> look_up(bool registers);

 private:
  BackupEntry as_own(const std::optional<BackupEntry>& found) const;
  bool is_of_this_backup(const BackupEntry& entry) const;

  kj::Own<BackupRegistry> registry_;
  BackupEntry blank_;  // with the id and the txid of the last report
  bool owns_entry_ = false;
  Turns turns_;
};

struct BackupPlan {
  JournalUrl journal;
  std::string images;  // a folder with images in addition to the journal's own; may be empty
  JournalUrl target;   // from parse_backup_address()
  std::chrono::nanoseconds interval{0};
  // These two change the retention rule stored in the backup. 0 and nullopt leave it as it is.
  std::uint32_t images_kept = 1;
  std::optional<std::chrono::seconds> history;
  WorkWatcher* watcher = nullptr;  // is told the progress of each copy
  std::string host{};              // of a command; empty for the backup of the replicas
  bool follows = false;            // the command goes on after its first round
};

struct BackupState {
  Status::Backup status;                 // without `age`, which at() fills in
  std::chrono::nanoseconds complete_at;  // when `age` was 0, by Clock::since_boot()

  Status::Backup at(std::chrono::nanoseconds since_boot) const;
};

class RunningBackup {
 public:
  // `changed` is called with each new state, and may be empty.
  RunningBackup(Seams seams, BackupPlan plan, std::function<void(const BackupState&)> changed);
  ~RunningBackup() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  // Copies new frames and the newest image, repairs lost objects, and removes old history.
  // Errors: kExists: the target is not a backup of this journal, or not the one that the journal
  // knows (B5); kRefused: the journal has moved; kDamaged: the newest state cannot be restored;
  // kIo: also when acknowledged transactions may be missing (B14).
  Task<Result<void>> round();
  // A round that copies only what a restore needs, and removes nothing.
  Task<Result<void>> last_round();
  // Makes one round per interval, and one for each request, while `wanted` returns true. Logs
  // failures. Never resolves.
  Task<void> keep(std::function<bool()> wanted);

  Status::Backup status() const { return state_.at(seams_.clock.since_boot()); }

 private:
  Task<Result<void>> copy_and_tidy();
  Task<Result<void>> admit_target(Uuid found);
  Task<Result<void>> open_source();
  Task<bool> recall_members(bool from_backup);
  Task<void> watch_requests();
  Task<void> register_with_journal();
  Task<void> report_progress(TxId txid);
  void note_registration(const Result<void>& done);
  void set_running(bool running);
  void tell() const;

  Seams seams_;
  const BackupPlan plan_;
  const std::function<void(const BackupState&)> changed_;
  BackupState state_;
  bool ending_ = false;
  bool lasts_ = false;              // keep() is running
  JournalUrl journal_;              // includes the members that were seen last
  kj::Own<JournalSource> source_;   // null: the next attempt opens the journal
  std::optional<Error> shortfall_;  // of source_
  StoredBackup backup_;
  std::vector<std::string> members_;          // of the journal, as the last source has named them
  kj::Own<BackupRegistration> registration_;  // null until the journal has answered once
  RecurringFailure registering_;
  std::string unregistered_;  // why no purge waits for this backup, if that will not pass
  BackupEntry::Request request_ = BackupEntry::Request::kNone;
  bool is_in_round_ = false;
  Signal requested_;
};

}  // namespace varve
