#include "journal/backup/stored_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/uuid.h"
#include "editlog/log/local_log.h"
#include "journal/admin/journal_source.h"
#include "journal/backup/backup_mend.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/kinds/journal_folders.h"
#include "journal/log_membership.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_layout.h"
#include "journal/view/stored_view.h"
#include "store/store_address.h"
#include "store/store_fitness.h"

namespace varve {
namespace {

constexpr const char* kOldLogFolder = "journal";
constexpr LocalLogOptions kOldLogOptions{.segment_bytes = 256U << 10, .disk_reserve_bytes = 0};

bool belongs_to_backup(std::string_view name) {
  constexpr std::array<std::string_view, 10> kNames = {
      kVersionObject, kBackupNoteObject, kTailFolder,  kSegmentsFolder,  kStoredImagesFolder,
      kPartsFolder,   "probe",           "lost+found", kRetentionFolder, "damaged"};
  return name.starts_with('.') || std::ranges::count(kNames, name) > 0;
}

Error unfit_directory(const std::string& path, const std::string& why) {
  return {ErrorCode::kExists, fmt::format("{} {}; name another directory", path, why)};
}

std::string gap_text(TxId end, TxId start, const std::string& backup) {
  return fmt::format(
      "txids {} to {} were purged before a backup took them: the log of {} begins anew after them",
      end.next().value, start.value, backup);
}

// The new objects continue this log, so the log must be of the journal's history (B1).
Task<Result<void>> check_old_log(LocalLog& log, std::string path, JournalSource& source) {
  if (names_own_disk(log) || log.promised().value > 0)
    co_return fail(unfit_directory(path, "is a journal, not a backup"));
  if (log.namespace_id() != source.namespace_id() || log.lineage() != source.lineage())
    co_return fail(unfit_directory(
        path, fmt::format("is a backup of namespace {}, lineage {}, and the journal is of "
                          "namespace {}, lineage {}",
                          to_hex(log.namespace_id()), log.lineage(), to_hex(source.namespace_id()),
                          source.lineage())));
  const LogPosition end = log.end();
  log.set_committed(end);
  CO_TRY(co_await check_copy(source, as_copied_log(log, path)));
  if (end.txid < source.start().position.txid || end.txid >= source.end().txid) co_return ok();
  const Result<void> held = co_await check_in_source(source, end);
  if (!held) co_return fail(held.error().within("adding to " + path));
  co_return ok();
}

Task<Result<void>> check_old_backup(Seams seams, std::string path, JournalSource& source) {
  CO_ASSIGN_OR_RETURN(auto folder, co_await seams.disk.open_directory(path + "/" + kOldLogFolder));
  CO_ASSIGN_OR_RETURN(const bool is_formatted, co_await LocalLog::is_formatted(*folder));
  if (!is_formatted) co_return fail(unfit_directory(path, "is neither empty nor a backup"));
  CO_ASSIGN_OR_RETURN(auto log, co_await LocalLog::open(seams, kj::mv(folder), kOldLogOptions));
  const Result<void> fits = co_await check_old_log(*log, path, source);
  if (const TxId start = source.start().position.txid; fits && log->end().txid < start)
    seams.log(LogLevel::kWarning, gap_text(log->end().txid, start, path));
  const Result<void> closed = co_await log->close();
  co_return fits ? closed : fits;
}

Task<Result<void>> rename_folder(Disk& disk, std::string path, std::string from, std::string to) {
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(path));
  CO_TRY(co_await directory->rename(from, to));
  co_return co_await directory->sync();
}

// Makes a local directory ready to hold a backup.
//
// The directory may hold a backup in the old layout, with the folders "journal" and "images". Those
// folders stay whole under other names, and a restore reads them together with the new objects
// (R138 in docs/internals/backup-protocol.md). The caller creates the backup's VERSION between the
// two functions, so that the directory is a backup of one layout or the other after any crash.
// Durable: each rename, when its task resolves.
//
// Renames the old layout's images, whose folder the new layout needs. Returns true if the old
// layout's log is still to be renamed.
// Errors: kExists: `path` holds something other than a backup of `source`; those of check_copy().
Task<Result<bool>> prepare_backup_directory(Seams seams, std::string path, JournalSource& source) {
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(seams.disk, path));
  const auto has = [&names](const char* name) { return std::ranges::count(names, name) > 0; };
  const bool is_store = is_store_directory(names);
  if (!has(kOldLogFolder) || (is_store && !has(kEarlierImagesFolder))) {
    const auto other = std::ranges::find_if_not(names, belongs_to_backup);
    if (is_store || other == names.end()) co_return false;
    co_return fail(unfit_directory(
        path, fmt::format("holds \"{}\", so it is neither empty nor a backup", *other)));
  }
  CO_TRY(co_await check_old_backup(seams, path, source));
  // If the mount cannot take the new layout, the old backup must stay as it is.
  StoreFitness fitness(seams, directory_address(path));
  CO_TRY(co_await fitness.require());
  if (!is_store && has(kStoredImagesFolder))
    CO_TRY(co_await rename_folder(seams.disk, path, kStoredImagesFolder, kEarlierImagesFolder));
  // Also without images, because is_store_directory() knows the directory by this folder.
  CO_TRY(co_await seams.disk.create_directory(path + "/" + kEarlierImagesFolder));
  co_return true;
}

// Renames the old layout's log, so that nobody takes that log for the newest state.
Task<Result<void>> rename_earlier_log(Disk& disk, std::string path) {
  return rename_folder(disk, std::move(path), kOldLogFolder, kEarlierLogFolder);
}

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

// Returns the id of the backup at `address`, or nil if an open would create a backup there.
// nullopt: the location holds something else, and the open says what.
Task<Result<std::optional<Uuid>>> find_backup_id(Seams seams, StoreAddress address) {
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, address));
  StoredObjects objects(seams, kj::mv(store), StoredPlace().patience);
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await objects.get(kVersionObject));
  std::optional<Uuid> id;
  if (bytes) {
    const Result<StoredVersion> version = decode_stored_version(*bytes, "");
    if (version && version->backup) id = version->store_id;
    co_return id;
  }
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await objects.list(kTailFolder));
  CO_ASSIGN_OR_RETURN(const StoreNames segments, co_await objects.list(kSegmentsFolder));
  if (tail.empty() && segments.empty()) id = Uuid();
  co_return id;
}

}  // namespace

Task<Result<void>> BackupRound::run() {
  CO_TRY(co_await check_copy(source_, backup_.log()));
  CO_TRY(co_await backup_.begin());
  CO_TRY(co_await secure_start());
  CO_TRY(co_await copy_frames(source_, backup_.log(), source_.end().txid, watcher_));
  CO_TRY(co_await backup_.audit(*this));
  // A journal that has moved gets its new transactions elsewhere, so the backup is not current
  // (B11).
  if (const std::optional<Error> gone = source_.departure())
    co_return fail(ErrorCode::kRefused, gone->within("the backup needs the new address").text());
  co_return ok();
}

// The log of a backup begins at txid 1, or at or below one of its images (B2).
Task<Result<void>> BackupRound::secure_start() {
  const CopiedLog log = backup_.log();
  const LogStart start = source_.start();
  const bool gap = log.end.txid < start.position.txid;
  const TxId needed = gap ? start.position.txid : log.start;
  if (needed == TxId()) co_return ok();
  CO_ASSIGN_OR_RETURN(const bool has_image, co_await backup_.has_image_from(needed, gap));
  if (!has_image) {
    if (!gap) CO_TRY(co_await check_in_source(source_, log.end));
    const Result<void> copied = co_await copy_image(needed, true);
    if (!copied && !gap) backup_.on_image_lost();
    if (!copied) co_return fail(needs_image(copied.error(), needed));
  }
  if (!gap) co_return ok();
  co_return co_await backup_.restart(start, gap_text(log.end.txid, needed, log.address));
}

Task<Result<void>> BackupRound::add_new_image() {
  return copy_image(backup_.newest_image().next(), false);
}

// A backup takes only an image whose bytes are good, and whose frame is in the journal's log (B3).
Task<Result<void>> BackupRound::copy_image(TxId least, bool is_needed) {
  ImageSearch search = images_;
  search.least = least;
  search.is_needed = is_needed;
  const Result<SourceImage> image = co_await newest_good_image(seams_, source_, search);
  if (image) co_return co_await store_image(*image);
  if (is_needed || image.error().code() != ErrorCode::kNotFound ||
      image.error().cause() == ErrorCause::kPurged)
    co_return fail(image.error());
  co_return ok();
}

Task<Result<void>> BackupRound::store_image(const SourceImage& image) {
  const std::string what =
      fmt::format("the image of txid {} from {}", image.position().txid.value, image.file->path());
  watcher_.progress("copying " + what);
  const Result<void> added = co_await backup_.add_image(image);
  if (!added) co_return fail(added.error().within("copying " + what));
  watcher_.step("copied " + what);
  co_return ok();
}

Task<Result<void>> StoredBackup::open(JournalSource& source, Admit admit) {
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
  const Result<std::optional<Uuid>> found = co_await find_backup_id(seams_, place_.store);
  // A corrupt VERSION takes the name, so the open creates nothing, and reports the corruption.
  if (!found && !ended_with(found, ErrorCode::kDamaged)) co_return fail(found.error());
  if (const std::optional<Uuid> id = found.value_or(std::nullopt)) {
    if (!backup_id_.is_nil() && *id != backup_id_) forget();
    CO_TRY(co_await admit(*id));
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
  backup_id_ = intake_->log().version().store_id;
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
  // A purge in the journal says nothing about the backup, and the next attempt must be quick.
  const bool stays = done || done.error().cause() == ErrorCause::kPurged ||
                     ended_with(done, ErrorCode::kIo) || ended_with(done, ErrorCode::kNoSpace);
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
