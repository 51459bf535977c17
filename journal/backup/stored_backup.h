// A backup, in a store or in a directory. It stays open from round to round: a StoredIntake
// writes its frames and images, a BackupAudit checks them, and a BackupRetention removes old
// history. When an open or an audit finds a loss, the backup is marked as damaged, and the next
// open() repairs it from the journal. The rules are in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. One task at a time, which may be dropped at any step. Several
//          processes may work on one backup.
// Memory:  the newest objects of the tail, and the parts in flight.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "journal/backup/backup_audit.h"
#include "journal/backup/backup_retention.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/copy/image_search.h"
#include "journal/backup/copy/stored_intake.h"

namespace varve {

class StoredBackup;

// One round of a backup.
//
// A round checks that the backup is of the journal's history (B1). It makes sure that the backup
// has an image where its log begins (B2). It copies the new frames, and has the backup audit what a
// restore needs (B8). The rules are in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. A round may be dropped at any step.
// Durable: the state at the source's end, when run() resolves.
class BackupRound {
 public:
  // `images` says where to look for the journal's images. The references outlive the round.
  BackupRound(Seams seams, JournalSource& source, ImageSearch images, StoredBackup& backup,
              WorkWatcher& watcher)
      : seams_(seams),
        source_(source),
        images_(std::move(images)),
        backup_(backup),
        watcher_(watcher) {}

  // Errors: kExists: the backup is of another history; kRefused: the journal has moved; kNotFound
  // and kBusy may pass when the journal is described again.
  Task<Result<void>> run();
  // Copies the journal's newest image, if the backup has none as new. A restore then replays less.
  Task<Result<void>> add_new_image();

 private:
  Task<Result<void>> secure_start();
  Task<Result<void>> copy_image(TxId least, bool is_needed);
  Task<Result<void>> store_image(const SourceImage& image);

  Seams seams_;
  JournalSource& source_;
  const ImageSearch images_;
  StoredBackup& backup_;
  WorkWatcher& watcher_;
};

template <typename T>
bool ended_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

class StoredBackup {
 public:
  StoredBackup(Seams seams, JournalUrl place, BackupRetention retention)
      : seams_(seams), place_(std::move(place)), retention_(std::move(retention)) {}

  // Gets the id of the backup in the location, or nil if the location is empty. Its error refuses
  // the location before anything is written there.
  using Admit = std::function<Task<Result<void>>(Uuid found)>;

  // Call before each attempt at a round. Opens the backup or catches up with it, creates a missing
  // backup, and repairs a damaged one from `source`.
  // Errors: kExists: the location holds something other than a backup of this journal; those of
  // `admit`.
  Task<Result<void>> open(JournalSource& source, Admit admit);
  // Call after each attempt at a round. Decides whether the next attempt reopens the backup.
  void end_attempt(const Result<void>& done);
  // Closes the backup, and forgets what the audits have read.
  void forget();
  // Declares that this process will make more rounds. A backup without a retention rule then gets
  // the default rule.
  void set_lasting() { lasts_ = true; }
  // For a process that is ending: audits make no more full reads, unless a loss has been found.
  void hurry();

  // Records in the object BACKUP that the journal ended at or below end() at `wall_us`. That lets a
  // restore notice the loss of the newest objects (B7).
  Task<Result<void>> write_note(std::uint64_t wall_us);
  // Removes the history that the retention rule does not keep. Does nothing unless begin() has read
  // the rule in this attempt.
  Task<Result<void>> remove_old();

  // True from the moment a loss is found until an audit passes.
  bool is_damaged() const { return damaged_; }
  // Of the backup that was opened last; nil: none was.
  Uuid id() const { return backup_id_; }
  // Precondition: the backup is open.
  TxId end() const { return intake_->log().end().txid; }
  std::vector<std::string> store_problems();

  // --- The steps of a BackupRound ---
  CopiedLog log() { return intake_->as_copied_log(); }
  // Comes before the round changes anything, and after it has compared the two histories.
  Task<Result<void>> begin();
  // True: the backup has an image at or above this txid. With `reads`, the call also verifies the
  // image. The round asks for that before it restarts the log, because the audit comes too late.
  Task<Result<bool>> has_image_from(TxId least, bool reads);
  // The backup's log needs an image at its start, and the round could not get one.
  void on_image_lost() { damaged_ = true; }
  // The newest image that is known to be whole; 0: there is none.
  TxId newest_image() const { return audit_.image(); }
  Task<Result<void>> add_image(const SourceImage& image);
  // Keeps the old log, and begins a new one after the txids that were purged. `gap` is the message
  // for the operator.
  Task<Result<void>> restart(LogStart start, std::string gap);
  // Reads back what the newest state needs. It may ask the round for a newer image.
  // Errors: kDamaged: that state cannot be restored.
  Task<Result<void>> audit(BackupRound& round);

 private:
  Task<Result<bool>> keep_version();

  Seams seams_;
  const JournalUrl place_;
  BackupRetention retention_;
  BackupAudit audit_;
  bool lasts_ = false;
  bool has_rule_ = false;  // begin() has succeeded in this attempt
  bool damaged_ = false;
  bool reopens_ = false;   // reopen after this attempt: intake_ remembers repaired corruption
  bool is_stale_ = false;  // the next attempt reopens; until then intake_ only remembers VERSION
  Uuid backup_id_;         // of the backup that was opened last
  kj::Own<StoredIntake> intake_;  // null: the backup is closed
};

}  // namespace varve
