#include "journal/backup/running_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/check.h"
#include "base/flag.h"
#include "base/result.h"
#include "base/tasks.h"
#include "journal/backup/copy/acknowledged_log.h"
#include "journal/cursor.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/journal_registry.h"
#include "journal/member_addresses.h"
#include "journal/quorum/reader/known_members.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

void record_progress(BackupEntry& entry, Uuid backup_id, TxId txid) {
  if (txid > entry.txid) entry.waited = {};
  // A backup that needs the log again has not answered the request.
  if (txid >= entry.txid && txid != TxId()) entry.request = BackupEntry::Request::kNone;
  if (entry.request == BackupEntry::Request::kNone) entry.is_copying = false;
  if (txid != TxId()) entry.backup_id = backup_id;
  entry.txid = txid;
}

bool is_denial(const Error& error) {
  return error.code() == ErrorCode::kPermission || error.code() == ErrorCode::kReadOnly;
}

// `order` lets the backup begin anew.
Error unknown_target(const BackupEntry& target, Uuid found, const std::string& order) {
  return {ErrorCode::kExists,
          fmt::format("{} {}: mount its volume, or put the backup back; to continue without that "
                      "backup, {}",
                      target_of(target),
                      found.is_nil() ? "has had a backup, and is empty"
                                     : "has had another backup than it has now",
                      order)};
}

// Another process may add to the backup, or trim it, between two steps of a round, so a round gets
// several attempts. An attempt that fails because the journal was purged meanwhile does not count.
constexpr int kRoundAttempts = 3;
constexpr std::chrono::nanoseconds kBackupPauseMin = std::chrono::seconds(1);
// A backup that fails while a purge waits retries sooner than a full journal gives up.
constexpr std::chrono::nanoseconds kRequestedPauseMax = std::chrono::seconds(5);

BackupEntry blank_entry(const BackupPlan& plan) {
  const std::string target = to_string(plan.target.store);
  return {.key = plan.follows ? follower_key(plan.host, target) : std::string(kReplicasBackup),
          .target = target,
          .host = plan.host};
}

// Returns true if any of `hosts` was not in `url` yet.
bool add_hosts(JournalUrl& url, const std::vector<std::string>& hosts) {
  const std::size_t before = url.hosts.size();
  for (const std::string& host : hosts)
    if (std::ranges::count(url.hosts, host) == 0) url.hosts.push_back(host);
  return url.hosts.size() > before;
}

}  // namespace

// The progress of an earlier process counts only if that process had the same target. A corrupt
// entry stays until this process has progress, because it may have known a backup (B5).
BackupEntry BackupRegistration::as_own(const std::optional<BackupEntry>& found) const {
  if (found && !found->is_forgotten &&
      (found->target == blank_.target || (found->target.empty() && blank_.txid == TxId())))
    return *found;
  BackupEntry entry = blank_;
  entry.version = found ? found->version : 0;
  return entry;
}

Task<Result<BackupEntry::Request>> BackupRegistration::renew(bool is_copying) {
  const Turns::Turn turn = co_await turns_.take();
  owns_entry_ = true;
  CO_ASSIGN_OR_RETURN(const std::optional<BackupEntry> found, co_await registry_->find(blank_.key));
  if (found && found->is_forgotten) drop_last_report();  // or this process would undo the order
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
  blank_.backup_id = txid == TxId() ? Uuid() : backup_id;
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

void BackupRegistration::drop_last_report() {
  blank_.backup_id = Uuid();
  blank_.txid = TxId();
}

// The entries of all machines count, because a container has a new host name at each start.
Task<Result<BackupRegistration::Known>> BackupRegistration::look_up(bool registers) {
  const Turns::Turn turn = co_await turns_.take();
  CO_ASSIGN_OR_RETURN(const BackupEntries entries, co_await registry_->all());
  Known known;
  for (const BackupEntry& entry : entries) {
    const bool is_of_target = entry.target == blank_.target;
    const bool is_own =
        registers && entry.key == blank_.key && (is_of_target || entry.target.empty());
    if (is_own) known.own = entry;
    if (!entry.is_forgotten && (is_of_target ? !entry.backup_id.is_nil() : is_own))
      known.some = entry;
  }
  co_return known;
}

Status::Backup BackupState::at(std::chrono::nanoseconds since_boot) const {
  Status::Backup aged = status;
  if (aged.running)
    aged.age = std::chrono::duration_cast<std::chrono::milliseconds>(since_boot - complete_at);
  return aged;
}

RunningBackup::RunningBackup(Seams seams, BackupPlan plan,
                             std::function<void(const BackupState&)> changed)
    : seams_(seams),
      plan_(std::move(plan)),
      changed_(std::move(changed)),
      state_{{}, seams.clock.since_boot()},
      journal_(plan_.journal),
      backup_(seams, plan_.target, {plan_.images_kept, plan_.history}) {}

Task<void> RunningBackup::keep(std::function<bool()> wanted) {
  const std::chrono::nanoseconds shortest = std::min(plan_.interval, kBackupPauseMin);
  Backoff pauses(seams_.random, shortest, plan_.interval);  // after failures
  std::chrono::nanoseconds due = seams_.clock.now();
  RecurringFailure failure;
  lasts_ = true;
  backup_.set_lasting();
  std::chrono::nanoseconds due_on_request = due;
  Tasks watching;
  watching.add(watch_requests());
  while (true) {
    // A close fences the leader, so the replica that has led completes the backup (R133).
    set_running(wanted() || request_ == BackupEntry::Request::kClose);
    const std::chrono::nanoseconds now = seams_.clock.now();
    if (!state_.status.running) due = now;
    if (request_ != BackupEntry::Request::kNone) due = std::min(due, due_on_request);
    if (!state_.status.running || now < due) {
      const std::chrono::nanoseconds pause = now < due ? std::min(shortest, due - now) : shortest;
      co_await seams_.clock.after(pause).exclusiveJoin(requested_.wait());
      continue;
    }
    const Result<void> done = co_await round();
    if (!done && failure.note(done.error()))
      seams_.log(LogLevel::kWarning, "backup: " + state_.status.last_error);
    if (done && failure.clear()) seams_.log(LogLevel::kInfo, "backup: it is up to date again");
    due = done ? now + plan_.interval : seams_.clock.now() + pauses.next();
    due_on_request = done ? now : seams_.clock.now() + kRequestedPauseMax;
    if (done) pauses.reset();
  }
}

// Runs beside the rounds, so that a full journal learns that a long round is under way.
Task<void> RunningBackup::watch_requests() {
  while (true) {
    co_await seams_.clock.after(kBackupPauseMin);
    if (registration_.get() == nullptr) continue;
    Task<Result<BackupEntry::Request>> asking =
        state_.status.running ? registration_->renew(is_in_round_) : registration_->peek();
    const Result<BackupEntry::Request> request = co_await std::move(asking);
    request_ = request.value_or(BackupEntry::Request::kNone);
    if (request_ != BackupEntry::Request::kNone) requested_.raise();
  }
}

Task<void> RunningBackup::register_with_journal() {
  const Result<BackupEntry::Request> renewed = co_await registration_->renew(true);
  if (!renewed) note_registration(fail(renewed.error()));
}

Task<void> RunningBackup::report_progress(TxId txid) {
  const Result<void> reported = co_await registration_->report(backup_.id(), txid);
  if (txid != TxId()) request_ = BackupEntry::Request::kNone;
  if (lasts_ || plan_.follows) note_registration(reported);
}

// The round goes on, because a backup without an entry is better than no backup. The next look at
// the registry repairs the entry, unless this process may not write there.
void RunningBackup::note_registration(const Result<void>& done) {
  unregistered_.clear();
  if (done) registering_.clear();
  if (done) return;
  const bool is_denied = is_denial(done.error());
  const Error error = done.error().within("the journal's purges may not wait for this backup");
  if (is_denied) unregistered_ = error.text();
  if (registering_.note(error))
    seams_.log(is_denied ? LogLevel::kWarning : LogLevel::kInfo, "backup: " + error.text());
}

void RunningBackup::set_running(bool running) {
  if (state_.status.running == running) return;
  state_.status.running = running;
  state_.status.last_error.clear();
  state_.complete_at = seams_.clock.since_boot();
  source_ = nullptr;
  backup_.forget();
  if (registration_.get() != nullptr) registration_->drop_last_report();
  tell();
}

void RunningBackup::tell() const {
  if (changed_) changed_(state_);
}

Task<Result<void>> RunningBackup::round() {
  set_running(true);
  const Flag in_round(is_in_round_);
  Result<void> done;
  PurgeRace race;
  for (int attempts = 0; attempts < kRoundAttempts;) {
    const bool mends = backup_.is_damaged();
    done = co_await copy_and_tidy();
    const TxId start = source_.get() == nullptr ? TxId() : source_->start().position.txid;
    if (done || !race.allows_another_attempt(done.error(), start)) ++attempts;
    if (!done) source_ = nullptr;
    backup_.end_attempt(done);
    if (!ended_with(done, ErrorCode::kNotFound) && !ended_with(done, ErrorCode::kBusy) &&
        (mends || !backup_.is_damaged()))
      break;
  }
  CHECK(!done || !backup_.is_damaged());
  if (backup_.is_damaged()) state_.status.txid = TxId();
  // A repair needs the journal's log, and the backup of another history has nothing of that log.
  if ((backup_.is_damaged() || ended_with(done, ErrorCode::kExists)) &&
      registration_.get() != nullptr)
    co_await report_progress(TxId());
  state_.status.last_error = done ? "" : done.error().text();
  if (!done) ++state_.status.failed;
  if (done && !unregistered_.empty())
    state_.status.last_error = "it is up to date, but " + unregistered_;
  if (done && lasts_)
    for (const std::string& problem : backup_.store_problems())
      state_.status.last_error = "it is up to date, but " + problem;
  tell();
  co_return done;
}

Task<Result<void>> RunningBackup::last_round() {
  ending_ = true;
  set_running(true);
  backup_.hurry();
  return round();
}

Task<Result<void>> RunningBackup::copy_and_tidy() {
  const std::chrono::nanoseconds began = seams_.clock.since_boot();
  const std::uint64_t began_us = seams_.clock.wall_us();
  CO_TRY(co_await open_source());
  if (registration_.get() == nullptr)
    registration_ = kj::heap<BackupRegistration>(
        open_backup_registry(seams_, plan_.journal, source_->namespace_id(), source_->lineage(),
                             [this] { return members_; }),
        blank_entry(plan_));
  if (lasts_) co_await register_with_journal();
  const StoredBackup::Admit admit = [this](Uuid found) { return admit_target(found); };
  CO_TRY(co_await backup_.open(*source_, admit));
  // A command with a wrong target has ended by now, and has left no entry.
  if (!lasts_ && plan_.follows) co_await register_with_journal();
  UnheardWork unheard;
  BackupRound round(seams_, *source_, {journal_, plan_.images}, backup_,
                    plan_.watcher != nullptr ? *plan_.watcher : unheard);
  Result<void> copied = co_await round.run();
  // The round of a journal that has moved fails only after it has copied all frames (B11).
  const bool has_moved = ended_with(copied, ErrorCode::kRefused) && source_->departure();
  if (copied || has_moved) co_await report_progress(backup_.end());
  if (copied && shortfall_) {  // the backup is not current, so its age keeps growing (B14)
    if (!ending_) {
      copied = co_await round.add_new_image();
      CO_TRY(co_await backup_.remove_old());
    }
    co_return fail(copied ? *shortfall_ : copied.error());
  }
  // All images may be of transactions that no leader has confirmed.
  if (shortfall_ && ended_with(copied, ErrorCode::kNotFound))
    co_return fail(copied.error().within(shortfall_->text()));
  if (copied) copied = co_await backup_.write_note(began_us);
  if (copied) {
    CHECK(!backup_.is_damaged() && backup_.end() >= source_->end().txid, source_->end().txid.value);
    state_.status.txid = backup_.end();
    state_.complete_at = began;
    tell();
    if (ending_) co_return ok();
    copied = co_await round.add_new_image();
  } else if (!ended_with(copied, ErrorCode::kNoSpace)) {
    co_return copied;
  }
  // Old history is removed even when the copy failed for lack of space, because nothing else frees
  // space in a full backup (B6).
  CO_TRY(co_await backup_.remove_old());
  co_return copied;
}

// A backup is like a journal: only an order makes it anew (B5).
Task<Result<void>> RunningBackup::admit_target(Uuid found) {
  const bool registers = lasts_ || plan_.follows;
  const bool has_changed = !backup_.id().is_nil() && found != backup_.id();
  if (has_changed) state_.status.txid = TxId();
  const Result<BackupRegistration::Known> read = co_await registration_->look_up(registers);
  // A run by hand must also work on what is left of a journal, and a reader may lack the right.
  if (!read && found.is_nil() && registers && !is_denial(read.error()))
    co_return fail(read.error().within("asking the journal whether it knows this backup"));
  const BackupRegistration::Known known = read.value_or(BackupRegistration::Known());
  const BackupEntry blank = blank_entry(plan_);
  const bool knows_own = known.own && !known.own->is_forgotten && !known.own->backup_id.is_nil();
  // Two machines may have different backups under one path, so only the own entry has a say there.
  const bool is_replaced = knows_own && known.own->backup_id != found;
  if (is_replaced || (found.is_nil() && known.some)) {
    // The command ends, and its entry must still get the report of this failure.
    if (knows_own && !lasts_) co_await register_with_journal();
    const std::string target = target_of(is_replaced ? *known.own : *known.some);
    co_return fail(unknown_target(blank, found,
                                  fmt::format("run `varve backup --forget JOURNAL {}`", target)));
  }
  // Without an entry, only this process knows the backup.
  if (has_changed && found.is_nil() && !known.own)
    co_return fail(unknown_target(blank, found, "start this process again"));
  if (has_changed) registration_->drop_last_report();
  co_return ok();
}

Task<Result<void>> RunningBackup::open_source() {
  if (source_.get() != nullptr) {
    CO_ASSIGN_OR_RETURN(const bool fresh, co_await source_->refresh());
    if (fresh) co_return ok();
  }
  const JournalKind& kind = kind_of(journal_);
  UnheardWork watcher;
  co_await recall_members(false);
  Result<AcknowledgedLog> found = co_await describe_acknowledged(seams_, journal_, watcher);
  if (!found || found->shortfall) {
    const bool knows_more = co_await recall_members(true);
    if (knows_more) found = co_await describe_acknowledged(seams_, journal_, watcher);
  }
  if (!found) co_return fail(found.error());
  source_ = kj::mv(found->source);
  shortfall_ = found->shortfall;
  if (auto named = member_addresses(encode(source_->configuration())); !named.empty())
    members_ = std::move(named);
  if (!kind.traits().has_nodes || shortfall_) co_return ok();
  journal_ = plan_.journal;
  add_hosts(journal_, member_addresses(encode(source_->configuration())));
  co_return ok();
}

// Adds known members to journal_, because all nodes of the given address may have been replaced. A
// replica records the members in its image directory. Without that record, and with `from_backup`,
// the members come from the backup's own log. Returns true if a node was added.
Task<bool> RunningBackup::recall_members(bool from_backup) {
  if (!kind_of(journal_).traits().has_nodes) co_return false;
  if (!plan_.images.empty()) {
    const Result<KnownMembers> noted = co_await read_known_members(seams_.disk, plan_.images);
    if (noted) co_return add_hosts(journal_, noted->addresses);
  }
  if (!from_backup) co_return false;
  const auto log = co_await open_to_view(seams_, place_to_view(plan_.target));
  co_return log&& add_hosts(journal_, member_addresses((*log)->configuration()));
}

}  // namespace varve
