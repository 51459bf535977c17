// A backup in the layout of a store. The backup stays open from round to round: a StoredIntake
// writes its frames and images, a BackupAudit checks them, and a BackupRetention removes old
// history. When an open or an audit finds a loss, the backup is marked as damaged, and the next
// open() repairs it from the journal. The rules are in docs/internals/backup-protocol.md.
//
// Threads: the event loop's. One task at a time, which may be dropped at any step. Several
//          processes may work on one backup.
// Memory:  the newest objects of the tail, and the parts in flight.
#pragma once

#include <utility>

#include "journal/backup/backup_audit.h"
#include "journal/backup/backup_retention.h"
#include "journal/backup/backup_round.h"
#include "journal/backup/copy/stored_intake.h"

namespace varve {

template <typename T>
bool ended_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

class StoredBackup final : public BackupLayout {
 public:
  StoredBackup(Seams seams, JournalUrl place, BackupRetention retention)
      : seams_(seams), place_(std::move(place)), retention_(std::move(retention)) {}

  // Call before each attempt at a round. Opens the backup or catches up with it, creates a missing
  // backup, and repairs a damaged one from `source`.
  // Errors: kExists: the location holds something other than a backup of this journal.
  Task<Result<void>> open(JournalSource& source);
  // Call after each attempt at a round. Decides whether the next attempt reopens the backup.
  void end_attempt(const Result<void>& done);
  // Closes the backup, and forgets what the audits have read.
  void forget();
  // Declares that this process will make more rounds. A backup of an older release, which has no
  // retention rule, then gets the default rule.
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
  // True once after open() has found that the backup of the last round has vanished.
  bool take_begun_anew() { return std::exchange(has_begun_anew_, false); }
  // Of the backup that was opened last; nil: none was.
  Uuid id() const { return backup_id_; }
  // Precondition: the backup is open.
  TxId end() const { return intake_->log().end().txid; }
  std::vector<std::string> store_problems();

  CopiedLog log() override { return intake_->as_copied_log(); }
  Task<Result<void>> begin(JournalSource& source) override;
  Task<Result<bool>> has_image_from(TxId least, bool reads) override;
  void on_image_lost() override { damaged_ = true; }
  TxId newest_image() const override { return audit_.image(); }
  Task<Result<void>> add_image(const SourceImage& image) override;
  Task<Result<void>> restart(LogStart start, std::string gap) override;
  Task<Result<void>> audit(BackupRound& round) override;

 private:
  Task<Result<bool>> keep_version();
  Task<Result<void>> check_directory();

  Seams seams_;
  const JournalUrl place_;
  BackupRetention retention_;
  BackupAudit audit_;
  bool lasts_ = false;
  bool has_rule_ = false;  // begin() has succeeded in this attempt
  bool damaged_ = false;
  bool reopens_ = false;   // reopen after this attempt: intake_ remembers repaired corruption
  bool is_stale_ = false;  // the next attempt reopens; until then intake_ only remembers VERSION
  bool has_begun_anew_ = false;
  Uuid backup_id_;                // of the backup that was opened last
  kj::Own<StoredIntake> intake_;  // null: the backup is closed
};

}  // namespace varve
