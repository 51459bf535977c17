#include "journal/backup/stored_backup.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/result.h"
#include "journal/backup/backup_directory.h"
#include "journal/backup/backup_mend.h"
#include "journal/view/stored_view.h"
#include "store/store_address.h"

namespace varve {
namespace {

// True if `name` is a purge mark of this log. The mark may be above the log's start: a purge that
// finds its segments gone has already created the mark, but does not move the start.
bool is_own_purge_mark(const StoredLog& log, const std::string& name) {
  const std::optional<TxId> mark = parse_purge_mark(name);
  return mark == log.start().position.txid ||
         std::ranges::any_of(log.packed_segments(),
                             [mark](const auto& segment) { return mark == segment.second.last; });
}

// True if the store still has the newest commit, segment or purge mark of this log. A single object
// is enough, because a round in flight while the store is emptied may leave nothing else.
Task<Result<bool>> has_its_newest_objects(StoredLog& log) {
  CO_ASSIGN_OR_RETURN(const bool has_commit, co_await has_its_end(log));
  if (has_commit) co_return true;
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await log.objects().list(kSegmentsFolder));
  if (names.size() == 1 && is_own_purge_mark(log, names.front())) co_return true;
  if (log.packed_segments().empty()) co_return false;
  const LogPosition packed = log.packed().position;
  const std::string name = segment_object(log.packed_segments().rbegin()->first, packed.txid);
  const Result<ObjectHead> head = co_await log.objects().get_head(name);
  if (!head && !is_lost_object(head.error())) co_return fail(head.error());
  co_return head && head->last.position == packed;
}

}  // namespace

Task<Result<void>> StoredBackup::open(JournalSource& source) {
  const CopiedHistory history = history_of(source);
  has_rule_ = false;
  if (intake_.get() != nullptr) {
    CO_ASSIGN_OR_RETURN(const bool is_there, co_await keep_version());
    if (is_there) CO_TRY(intake_->check_identity(history));
    if (is_there && !damaged_ && !is_stale_) {
      const Result<void> read = co_await intake_->log().catch_up();
      damaged_ = ended_with(read, ErrorCode::kDamaged);
      co_return read;
    }
  }
  const std::string& path = place_.store.path;
  bool has_old_log = false;
  if (place_.store == directory_address(path)) {
    CO_ASSIGN_OR_RETURN(has_old_log, co_await prepare_backup_directory(seams_, path, source));
  }
  Result<kj::Own<StoredIntake>> opened = fail(ErrorCode::kNotFound, "");
  // Lost frames can come back only from the journal (B9).
  if (damaged_) opened = co_await mend_backup(seams_, place_, source);
  reopens_ = damaged_;
  const bool is_unmended = ended_with(opened, ErrorCode::kNotFound);
  if (is_unmended)
    opened = co_await StoredIntake::open(seams_, place_, history, StoredIntake::Purpose::kBackup);
  damaged_ = damaged_ || ended_with(opened, ErrorCode::kDamaged);
  if (opened && has_old_log) CO_TRY(co_await rename_earlier_log(seams_.disk, path));
  CO_ASSIGN_OR_RETURN(intake_, kj::mv(opened));
  is_stale_ = false;
  const Uuid before = std::exchange(backup_id_, intake_->log().version().store_id);
  if (before.is_nil() || before == backup_id_) co_return ok();
  has_begun_anew_ = true;
  seams_.log(LogLevel::kWarning,
             fmt::format("backup: {} has vanished with all its history, and begins anew; if its "
                         "volume is not mounted, mount it",
                         intake_->log().address()));
  co_return ok();
}

// Rewrites a lost VERSION, because the backup cannot be opened without it (B5). Returns false if
// the whole backup was deleted or replaced since the last round.
Task<Result<bool>> StoredBackup::keep_version() {
  StoredLog& log = intake_->log();
  const std::string known = encode(log.version());
  CO_ASSIGN_OR_RETURN(const auto version, co_await log.objects().get(kVersionObject));
  if (version && as_text(*version) == known) co_return true;
  const Result<StoredVersion> other = decode_stored_version(version.value_or(StoreBytes()), "");
  if (other || ended_with(other, ErrorCode::kNewerLayout)) co_return false;
  CO_ASSIGN_OR_RETURN(const bool is_the_same, co_await has_its_newest_objects(log));
  if (!is_the_same) co_return false;
  if (version) CO_TRY(co_await set_object_aside(log.objects(), kVersionObject));
  CO_TRY(co_await log.objects().create(kVersionObject, as_bytes(known)));
  seams_.log(LogLevel::kWarning,
             fmt::format("backup: {} had lost its VERSION, and has it again", log.address()));
  co_return true;
}

void StoredBackup::end_attempt(const Result<void>& done) {
  // The open backup remembers which images it has read back, so it reopens only when necessary.
  const bool stays =
      done || ended_with(done, ErrorCode::kIo) || ended_with(done, ErrorCode::kNoSpace);
  if (std::exchange(reopens_, false) || !stays) is_stale_ = true;
}

void StoredBackup::forget() {
  intake_ = nullptr;
  audit_ = BackupAudit();
}

void StoredBackup::hurry() {
  if (!damaged_) audit_.hurry();
}

Task<Result<void>> StoredBackup::write_note(std::uint64_t wall_us) {
  return write_backup_note(intake_->log().objects(), {end(), wall_us, retention_.rule()});
}

Task<Result<void>> StoredBackup::remove_old() {
  if (!has_rule_) co_return ok();
  co_return co_await retention_.remove_old(*intake_);
}

std::vector<std::string> StoredBackup::store_problems() {
  if (intake_.get() == nullptr) return {};
  return intake_->log().store_problems();
}

Task<Result<void>> StoredBackup::begin() {
  CO_TRY(co_await retention_.settle(intake_->log(), lasts_));
  has_rule_ = true;
  co_return ok();
}

Task<Result<bool>> StoredBackup::has_image_from(TxId least, bool reads) {
  StoredImages& images = intake_->log().images();
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> held, co_await images.list());
  if (held.empty() || held.front().position.txid < least) co_return false;
  if (!reads) co_return true;
  co_return co_await images.counts(held.front().position.txid);
}

Task<Result<void>> StoredBackup::add_image(const SourceImage& image) {
  const TxId txid = image.position().txid;
  if (!audit_.is_broken(txid)) {
    const Result<void> put = co_await intake_->put_image(image);
    // kDamaged means that a corrupt object occupies the image's name. It is replaced below.
    if (!ended_with(put, ErrorCode::kDamaged)) co_return put;
  }
  reopens_ = true;
  CO_TRY(co_await set_object_aside(intake_->log().objects(), image_object(txid)));
  // A random id gives the parts new names, because the old parts may be corrupt.
  const Digest id{seams_.random.next(), seams_.random.next()};
  co_return co_await intake_->put_image(image, id);
}

Task<Result<void>> StoredBackup::restart(LogStart start, std::string gap) {
  StoredLog& log = intake_->log();
  CHECK(log.version().backup, log.address());  // only a backup may skip txids
  CO_TRY(co_await intake_->keeper().restart(start));
  seams_.log(LogLevel::kWarning, gap);
  co_return co_await log.catch_up();  // the backup may have more frames after a corruption
}

// A round succeeds only when an intact image and all the log after it are there (B8). The first
// failed audit only sets damaged_, so that the next attempt repairs the backup. Frames that are
// still lost after that repair were purged from the journal, so they lie below its newest image.
// Copying that image makes the backup restorable again.
Task<Result<void>> StoredBackup::audit(BackupRound& round) {
  Result<void> whole = co_await audit_.check(intake_->log());
  if (damaged_ && ended_with(whole, ErrorCode::kDamaged)) {
    CO_TRY(co_await round.add_new_image());
    whole = co_await audit_.check(intake_->log());
  }
  if (whole || ended_with(whole, ErrorCode::kDamaged)) damaged_ = !whole;
  co_return whole;
}

}  // namespace varve
