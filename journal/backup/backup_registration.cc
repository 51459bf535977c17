#include "journal/backup/backup_registration.h"

#include <algorithm>

#include "base/result.h"

namespace varve {
namespace {

void record_progress(BackupEntry& entry, Uuid backup_id, TxId txid) {
  if (txid > entry.txid) entry.waited = {};
  // A backup that needs the log again has not answered the request.
  if (txid >= entry.txid && txid != TxId()) entry.request = BackupEntry::Request::kNone;
  if (entry.request == BackupEntry::Request::kNone) entry.is_copying = false;
  entry.backup_id = backup_id;
  entry.txid = txid;
}

}  // namespace

// The progress of an earlier process counts only if that process had the same target.
BackupEntry BackupRegistration::as_own(const std::optional<BackupEntry>& found) const {
  if (found && !found->is_forgotten && found->target == blank_.target) return *found;
  BackupEntry entry = blank_;
  entry.version = found ? found->version : 0;
  return entry;
}

Task<Result<BackupEntry::Request>> BackupRegistration::renew(bool is_copying) {
  const Turns::Turn turn = co_await turns_.take();
  owns_entry_ = true;
  CO_ASSIGN_OR_RETURN(const std::optional<BackupEntry> found, co_await registry_->find(blank_.key));
  BackupEntry entry = as_own(found);
  // The last report has failed, or another write has undone it.
  if (entry.txid < blank_.txid) record_progress(entry, blank_.backup_id, blank_.txid);
  entry.is_copying = is_copying && entry.request != BackupEntry::Request::kNone;
  if (entry != found) CO_TRY(co_await registry_->update(entry));
  co_return entry.request;
}

Task<Result<BackupEntry::Request>> BackupRegistration::peek() {
  const Turns::Turn turn = co_await turns_.take();
  CO_ASSIGN_OR_RETURN(const std::optional<BackupEntry> found, co_await registry_->find(blank_.key));
  co_return as_own(found).request;
}

// Two machines may have different backups under one path, so the path alone proves nothing.
bool BackupRegistration::is_of_this_backup(const BackupEntry& entry) const {
  if (entry.is_forgotten) return false;
  if (!entry.backup_id.is_nil() && entry.backup_id == blank_.backup_id) return true;
  if (entry.target != blank_.target) return false;
  if (!entry.host.empty()) return entry.host == blank_.host;
  // The replicas' entry names no machine. After a close no purge follows, and any whole copy
  // serves.
  return entry.request == BackupEntry::Request::kClose;
}

Task<Result<void>> BackupRegistration::report(Uuid backup_id, TxId txid) {
  const Turns::Turn turn = co_await turns_.take();
  blank_.backup_id = backup_id;
  blank_.txid = txid;
  CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await registry_->all());
  // The own entry comes first, because it takes over from the entries that are forgotten below.
  if (owns_entry_) {
    const auto own = std::ranges::find(entries, blank_.key, &BackupEntry::key);
    const auto found = own == entries.end() ? std::nullopt : std::optional(*own);
    BackupEntry entry = as_own(found);
    record_progress(entry, backup_id, txid);
    if (entry != found) CO_TRY(co_await registry_->update(entry));
  }
  if (txid == TxId()) co_return ok();
  for (const BackupEntry& found : entries) {
    if ((owns_entry_ && found.key == blank_.key) || !is_of_this_backup(found)) continue;
    BackupEntry entry = found;
    record_progress(entry, backup_id, txid);
    // Another machine has followed into this backup before, and this process has taken over.
    entry.is_forgotten = owns_entry_ && entry.key != kReplicasBackup;
    if (entry != found) CO_TRY(co_await registry_->update(entry));
  }
  co_return ok();
}

}  // namespace varve
