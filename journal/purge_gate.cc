#include "journal/purge_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"

namespace varve {
namespace {

// The entry gets the time of the wait this often, so that the bound holds across failovers.
constexpr std::chrono::seconds kWaitRecordPeriod{60};

std::chrono::seconds wait_max_for(const BackupEntry& entry, bool is_full) {
  if (!is_full) return kBackupWaitMax;
  return entry.is_copying ? kBackupWaitMaxWhenFull : kBackupAnswerMax;
}

std::string overdue_text(const BackupEntry& entry, std::chrono::seconds waited, bool is_given_up) {
  const std::string effect =
      is_given_up ? "purges wait for it no longer, so it may get a gap"
                  : fmt::format("a purge has waited for {} minutes, and waits for at most {} hours",
                                waited / std::chrono::minutes(1), kBackupWaitMax.count());
  return fmt::format(
      "{} stays at txid {}: {}; make that backup work, or drop it with `varve backup --forget "
      "JOURNAL {}`",
      title_of(entry), entry.txid.value, effect, target_of(entry));
}

}  // namespace

Task<TxId> PurgeGate::limit(TxId due, bool is_full) {
  const Result<BackupEntries> read = co_await read_entries();
  const BackupEntries entries = read.value_or(BackupEntries(1));
  if (read) waits_.erase("");
  TxId allowed = due;
  bool has_laggard = false;
  std::string problem;
  shortest_wait_ = kBackupWaitMax;
  for (const BackupEntry& entry : entries) {
    if (entry.is_forgotten) waits_.erase(entry.key);
    if (entry.is_forgotten || entry.txid >= due) continue;
    has_laggard = true;
    const std::chrono::seconds waited = time_waited(entry);
    shortest_wait_ = std::min(shortest_wait_, waited);
    const bool is_given_up = waited >= wait_max_for(entry, is_full);
    if (!is_given_up) allowed = std::min(allowed, entry.txid);
    if (is_given_up || waited >= kBackupWaitAlarm)
      problem = read ? overdue_text(entry, waited, is_given_up)
                     : read.error().within("a purge cannot tell what the backups need").text();
    if (read) co_await ask_for_round(entry, waited);
  }
  has_laggard_ = has_laggard;
  note_problem(std::move(problem));
  co_return allowed;
}

std::chrono::seconds PurgeGate::pause() const {
  return std::chrono::seconds(shortest_wait_ > kBackupWaitMaxWhenFull ? 10 : 1);
}

Task<Result<BackupEntries>> PurgeGate::read_entries() {
  Result<BackupEntries> entries = co_await registry_->all();
  if (!entries || replicas_target_.empty()) co_return entries;
  auto own = std::ranges::find(*entries, kReplicasBackup, &BackupEntry::key);
  if (own == entries->end()) own = entries->emplace(entries->end());
  // A corrupt entry stays as it is, because it may have known a backup (B5).
  const bool is_corrupt = !own->key.empty() && own->target.empty();
  if ((own->target != replicas_target_ && !is_corrupt) || own->is_forgotten)
    *own = {
        .key = std::string(kReplicasBackup), .version = own->version, .target = replicas_target_};
  co_return entries;
}

std::chrono::seconds PurgeGate::time_waited(const BackupEntry& entry) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  const Wait recorded{entry.txid, now - entry.waited};
  Wait& wait = waits_.try_emplace(entry.key, recorded).first->second;
  if (wait.txid != entry.txid || recorded.since < wait.since) wait = recorded;
  return std::chrono::floor<std::chrono::seconds>(now - wait.since);
}

Task<void> PurgeGate::ask_for_round(BackupEntry entry, std::chrono::seconds waited) {
  const bool is_asked = entry.request != BackupEntry::Request::kNone;
  const bool is_recorded =
      waited < entry.waited + kWaitRecordPeriod || entry.waited >= kBackupWaitMax;
  if (is_asked && is_recorded) co_return;
  if (!is_asked) entry.request = BackupEntry::Request::kPurge;
  entry.waited = waited;
  // The next call asks again, and the backup has its own interval.
  [[maybe_unused]] const Result<void> asked = co_await registry_->update(std::move(entry));
}

void PurgeGate::note_problem(std::string problem) {
  problem_ = std::move(problem);
  if (problem_.empty())
    logged_.clear();
  else if (logged_.note(Error(ErrorCode::kBusy, problem_)))
    seams_.log(LogLevel::kWarning, problem_);
}

}  // namespace varve
