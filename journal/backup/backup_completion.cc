#include "journal/backup/backup_completion.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/result.h"
#include "journal/backup/running_backup.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/journal_registry.h"
#include "journal/member_addresses.h"
#include "journal/purge_gate.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kCompletionLook{250};

kj::Own<BackupRegistry> registry_at(Seams seams, const JournalUrl& url,
                                    const JournalEnding& ending) {
  const NodeFinding* best = ending.quorum.best();
  return open_backup_registry(
      seams, url, ending.namespace_id, best == nullptr ? 0 : best->state->lineage,
      [members = member_addresses(encode(ending.quorum.configuration))] { return members; });
}

Task<Result<BackupEntries>> live_entries(BackupRegistry& registry) {
  Result<BackupEntries> entries = co_await registry.all();
  if (!entries) co_return fail(entries.error().within("reading the journal's list of backups"));
  std::erase_if(*entries, [](const BackupEntry& entry) { return entry.is_forgotten; });
  co_return entries;
}

// An earlier run has checked the backups, and has then removed the registry with the log.
bool is_mostly_removed(const JournalEnding& ending) {
  if (ending.state == JournalEnding::State::kRemoving) return true;
  std::size_t members = 0;
  std::size_t removed = 0;
  for (const NodeFinding& node : ending.quorum.nodes) {
    if (node.member) ++members;
    if (node.member && node.has_none) ++removed;
  }
  return ending.state == JournalEnding::State::kClosed && 2 * removed > members;
}

class BackupCompletion {
 public:
  BackupCompletion(Seams seams, JournalUrl url, const JournalEnding& ending, std::string host,
                   WorkWatcher& watcher)
      : seams_(seams),
        url_(std::move(url)),
        last_(ending.last),
        host_(std::move(host)),
        watcher_(watcher),
        registry_(registry_at(seams, url_, ending)) {}
  ~BackupCompletion() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Task<Result<BackupEntries>> run() {
    CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await live_entries(*registry_));
    if (entries.empty()) co_return entries;
    for (const BackupEntry& entry : entries) CO_TRY(co_await copy_here(entry));
    co_return co_await wait_for_their_processes();
  }

 private:
  // Never creates a backup: the same path on this machine may be another directory.
  Task<Result<void>> copy_here(BackupEntry entry) {
    const Result<JournalUrl> target = parse_backup_address(entry.target);
    if (!target) co_return ok();
    const bool is_directory = target->store.scheme == "file";
    // Each reader of the log may register a backup. Its store must not get the operator's keys.
    if (!is_directory && entry.key != kReplicasBackup) co_return ok();
    const auto found = co_await open_to_view(seams_, place_to_view(*target));
    const bool is_local = entry.host == host_ || kind_of(url_).traits().own_directory;
    if (ended_with(found, ErrorCode::kNotFound) && (is_local || !is_directory)) {
      entry.txid = TxId();  // the backup has vanished since its last report
      co_return co_await registry_->update(std::move(entry));
    }
    if (!found || !(*found)->version().backup) co_return ok();
    if (!entry.backup_id.is_nil() && entry.backup_id != (*found)->version().store_id)
      co_return ok();
    BackupPlan plan;
    plan.journal = url_;
    plan.target = *target;
    plan.images_kept = {};
    plan.watcher = &watcher_;
    plan.host = entry.host;
    if (kind_of(url_).traits().has_files) {
      const Result<JournalFolders> folders = co_await find_folders(seams_.disk, url_, "");
      if (folders) plan.images = folders->images;
    }
    RunningBackup backup(seams_, plan, nullptr);
    const Result<void> done = co_await backup.last_round();
    // kRefused: the journal has moved, and the round has copied all that is left here.
    if (!done && done.error().code() != ErrorCode::kRefused)
      watcher_.step(done.error().within("completing " + title_of(entry)).text());
    if (!ended_with(done, ErrorCode::kDamaged)) co_return ok();
    entry.txid = TxId();  // the backup has lost what it once reported
    co_return co_await registry_->update(std::move(entry));
  }

  // A process that has died in a round leaves `is_copying` set. So each look clears that flag, and
  // a live process sets it again.
  Task<Result<BackupEntries>> wait_for_their_processes() {
    Clock& clock = seams_.clock;
    const auto latest = clock.now() + kBackupWaitAlarm;
    for (auto until = clock.now() + kBackupAnswerMax;; co_await clock.after(kCompletionLook)) {
      CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await live_entries(*registry_));
      bool is_complete = true;
      for (BackupEntry entry : entries) {
        if (entry.txid >= last_) continue;
        is_complete = false;
        if (entry.is_copying) until = clock.now() + kBackupAnswerMax;
        if (entry.request == BackupEntry::Request::kClose && !entry.is_copying) continue;
        entry.request = BackupEntry::Request::kClose;
        entry.is_copying = false;
        CO_TRY(co_await registry_->update(entry));
      }
      if (is_complete || clock.now() >= std::min(until, latest)) co_return entries;
    }
  }

  Seams seams_;
  const JournalUrl url_;
  const TxId last_;
  const std::string host_;
  WorkWatcher& watcher_;
  kj::Own<BackupRegistry> registry_;
};

}  // namespace

Task<Result<BackupEntries>> list_backups(Seams seams, JournalUrl url, JournalEnding ending) {
  if (is_mostly_removed(ending)) co_return BackupEntries();
  kj::Own<BackupRegistry> registry = registry_at(seams, url, ending);
  co_return co_await live_entries(*registry);
}

Task<Result<BackupEntries>> complete_backups(Seams seams, JournalUrl url, JournalEnding ending,
                                             std::string host, WorkWatcher& watcher) {
  if (is_mostly_removed(ending)) co_return BackupEntries();
  BackupCompletion completion(seams, std::move(url), ending, std::move(host), watcher);
  co_return co_await completion.run();
}

Task<Result<void>> hand_over_backups(Seams seams, JournalUrl from, JournalUrl to,
                                     TransferOptions options, WorkWatcher& watcher) {
  CO_ASSIGN_OR_RETURN(const JournalEnding left, co_await look_at_ending(seams, from, options));
  CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await list_backups(seams, from, left));
  if (entries.empty()) co_return ok();
  CO_ASSIGN_OR_RETURN(const JournalEnding home, co_await look_at_ending(seams, to, options));
  kj::Own<BackupRegistry> registry = registry_at(seams, to, home);
  bool is_new = false;
  for (BackupEntry entry : entries) {
    CO_ASSIGN_OR_RETURN(const std::optional<BackupEntry> there, co_await registry->find(entry.key));
    if (there && there->txid >= entry.txid) continue;
    if (there) entry.version = there->version;  // the journal has lived there before
    entry.request = BackupEntry::Request::kNone;
    CO_TRY(co_await registry->update(entry));
    is_new = true;
  }
  // A small store takes only the end of the log, so the old location may have more for a backup.
  if (is_new && kind_of(to).traits().far_away && !kind_of(to).traits().has_nodes)
    CO_TRY(co_await complete_backups(seams, from, left, options.host, watcher));
  co_return ok();
}

Task<Result<void>> forget_backup(Seams seams, JournalUrl url, std::string target) {
  const TransferOptions options;
  CO_ASSIGN_OR_RETURN(const JournalEnding ending, co_await look_at_ending(seams, url, options));
  kj::Own<BackupRegistry> registry = registry_at(seams, url, ending);
  CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await live_entries(*registry));
  const Result<JournalUrl> parsed = parse_backup_address(target);
  const std::string address = parsed ? to_string(parsed->store) : target;
  std::string others;
  bool is_found = false;
  for (BackupEntry entry : entries) {
    // A corrupt entry has only its key, which the command line has turned into a path.
    if (entry.target != address && entry.key != target.substr(target.rfind('/') + 1)) {
      others += (others.empty() ? "; it has " : ", and ") + title_of(entry);
      continue;
    }
    entry.is_forgotten = is_found = true;
    CO_TRY(co_await registry->update(entry));
  }
  if (is_found) co_return ok();
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("the journal knows no backup {}{}", target, others));
}

}  // namespace varve
