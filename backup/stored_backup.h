// A backup in the layout of a store. It stays open from round to round, mends what the store has
// lost, and removes old history by its rule (docs/internals/backup-protocol.md).
//
// Threads: the event loop's. One task at a time, which may be dropped at any step. Several
//          processes may work on one backup.
// Memory:  the newest objects of the tail, and the parts under way.
#pragma once

#include <utility>

#include "backup/backup_audit.h"
#include "backup/backup_retention.h"
#include "backup/backup_round.h"
#include "backup/copy/stored_intake.h"

namespace varve {

template <typename T>
bool ended_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

class StoredBackup final : public BackupLayout {
 public:
  StoredBackup(Seams seams, JournalUrl place, BackupRetention retention)
      : seams_(seams), place_(std::move(place)), retention_(std::move(retention)) {}

  // Comes before each round. It makes a new backup, or mends a damaged one from the source.
  // Errors: kExists: the place holds something else.
  Task<Result<void>> open(JournalSource& source);
  // Comes after each attempt at a round, and decides whether the next one opens the backup anew.
  Task<void> end_attempt(Result<void> done);
  // Closes the backup, and forgets what the audits have read.
  void forget();
  // The process will make more rounds, so an older backup gets the default rule.
  void set_lasting() { lasts_ = true; }
  // The process is ending, so no audit reads objects unless it has a finding.
  void hurry();

  // Stores that the journal had no more than the backup at that time (B7).
  Task<Result<void>> write_note(std::uint64_t wall_us);
  // Removes the history that the rule does not keep. It does nothing before begin() has the rule.
  Task<Result<void>> remove_old();

  // True from a finding until an audit has passed.
  bool is_damaged() const { return damaged_; }
  // True once after open() has found that the backup of the last round has vanished.
  bool take_begun_anew() { return std::exchange(has_begun_anew_, false); }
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
  bool has_rule_ = false;  // in this attempt
  bool damaged_ = false;
  bool reopens_ = false;  // the open backup remembers damage that is mended
  bool has_begun_anew_ = false;
  Uuid backup_id_;                // of the backup that was opened last
  kj::Own<StoredIntake> intake_;  // null: the backup is closed
};

}  // namespace varve
