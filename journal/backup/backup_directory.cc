#include "journal/backup/backup_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/log/local_log.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/kinds/journal_folders.h"
#include "journal/log_membership.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_layout.h"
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
  const Result<void> closed = co_await log->close();
  co_return fits ? closed : fits;
}

Task<Result<void>> rename_folder(Disk& disk, std::string path, std::string from, std::string to) {
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(path));
  CO_TRY(co_await directory->rename(from, to));
  co_return co_await directory->sync();
}

}  // namespace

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

Task<Result<void>> rename_earlier_log(Disk& disk, std::string path) {
  return rename_folder(disk, std::move(path), kOldLogFolder, kEarlierLogFolder);
}

}  // namespace varve
