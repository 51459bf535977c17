#include "journal/kinds/running_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/result.h"
#include "journal/kinds/image_search.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"

namespace varve {
namespace {

// The journal may purge, and another process may add to the backup, between two of our steps.
constexpr int kRoundAttempts = 3;
constexpr std::chrono::nanoseconds kBackupPauseMin = std::chrono::seconds(1);

template <typename T>
bool ended_with(const Result<T>& result, ErrorCode code) {
  return !result && result.error().code() == code;
}

bool belongs_to_backup(std::string_view name) {
  constexpr std::array<std::string_view, 8> kNames = {
      kVersionObject,      kBackupNoteObject, kTailFolder, kSegmentsFolder,
      kStoredImagesFolder, kPartsFolder,      "probe",     "lost+found"};
  return name.starts_with('.') || std::ranges::count(kNames, name) > 0;
}

}  // namespace

Result<JournalUrl> parse_backup_address(std::string_view text) {
  if (has_store_scheme(text)) return parse_journal_url(text);
  JournalUrl url;
  url.kind = JournalUrl::Kind::kStored;
  ASSIGN_OR_RETURN(url.store, parse_store_address(text));
  return url;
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
      state_{{}, seams.clock.since_boot()} {}

Task<void> RunningBackup::keep(std::function<bool()> wanted) {
  const std::chrono::nanoseconds shortest = std::min(plan_.interval, kBackupPauseMin);
  std::chrono::nanoseconds pause = shortest;  // after the next failure
  std::chrono::nanoseconds due = seams_.clock.now();
  std::string said;
  while (true) {
    set_running(wanted());
    const std::chrono::nanoseconds now = seams_.clock.now();
    if (!state_.status.running) due = now;
    if (!state_.status.running || now < due) {
      co_await seams_.clock.after(now < due ? std::min(shortest, due - now) : shortest);
      continue;
    }
    const Result<void> done = co_await round();
    if (!done && state_.status.last_error != said)
      seams_.log(LogLevel::kWarning, "backup: " + state_.status.last_error);
    if (done && !said.empty()) seams_.log(LogLevel::kInfo, "backup: it is up to date again");
    said = state_.status.last_error;
    due = done ? now + plan_.interval : seams_.clock.now() + pause;
    pause = done ? shortest : std::min(plan_.interval, 2 * pause);
  }
}

void RunningBackup::set_running(bool running) {
  if (state_.status.running == running) return;
  state_.status.running = running;
  state_.status.last_error.clear();
  state_.complete_at = seams_.clock.since_boot();
  source_ = nullptr;
  target_ = nullptr;
  tell();
}

void RunningBackup::tell() const {
  if (changed_) changed_(state_);
}

Task<Result<void>> RunningBackup::round() {
  set_running(true);
  Result<void> done;
  for (int attempt = 0; attempt < kRoundAttempts; ++attempt) {
    done = co_await copy_and_tidy();
    if (done) break;
    source_ = nullptr;
    // An open target remembers which images it has read back.
    if (!ended_with(done, ErrorCode::kIo) && !ended_with(done, ErrorCode::kNoSpace))
      target_ = nullptr;
    if (!ended_with(done, ErrorCode::kNotFound) && !ended_with(done, ErrorCode::kBusy)) break;
  }
  state_.status.last_error = done ? "" : done.error().text();
  if (!done) ++state_.status.failed;
  tell();
  co_return done;
}

Task<Result<void>> RunningBackup::last_round() {
  ending_ = true;
  return round();
}

Task<Result<void>> RunningBackup::copy_and_tidy() {
  const std::chrono::nanoseconds began = seams_.clock.since_boot();
  const std::uint64_t began_us = seams_.clock.wall_us();
  CO_TRY(co_await open_source());
  CO_TRY(co_await open_target());
  const CopiedLog copy = target_->as_copied_log();
  CO_TRY(co_await check_copy(*source_, copy));  // B1
  Result<void> copied = co_await copy_log(began_us);
  if (copied) {
    CHECK(target_->log().end().txid >= source_->end().txid, source_->end().txid.value);
    state_.status.txid = target_->log().end().txid;
    state_.complete_at = began;
    tell();
    if (ending_) co_return ok();
    copied = co_await add_new_image();
  } else if (!ended_with(copied, ErrorCode::kNoSpace)) {
    co_return copied;
  }
  // B6: a full target gets room only here.
  CO_TRY(co_await remove_old());
  co_return copied;
}

Task<Result<void>> RunningBackup::open_source() {
  if (source_.get() != nullptr) {
    CO_ASSIGN_OR_RETURN(const bool fresh, co_await source_->refresh());
    if (fresh) co_return ok();
  }
  UnheardWork watcher;
  CO_ASSIGN_OR_RETURN(source_,
                      co_await kind_of(plan_.journal).describe(seams_, plan_.journal, watcher));
  co_return ok();
}

Task<Result<void>> RunningBackup::open_target() {
  const CopiedHistory history = history_of(*source_);
  if (target_.get() != nullptr) {
    // B5: somebody may have deleted the backup since the last round.
    StoredLog& log = target_->log();
    CO_ASSIGN_OR_RETURN(const auto version, co_await log.objects().get(kVersionObject));
    if (version && as_text(*version) == encode(log.version())) {
      CO_TRY(target_->check_identity(history));
      co_return co_await log.catch_up();
    }
  }
  CO_TRY(co_await check_directory());
  CO_ASSIGN_OR_RETURN(target_, co_await StoredIntake::open(seams_, plan_.target, history,
                                                           StoredIntake::Purpose::kBackup));
  co_return ok();
}

Task<Result<void>> RunningBackup::check_directory() {
  const std::string& path = plan_.target.store.path;
  if (plan_.target.store != directory_address(path)) co_return ok();
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(seams_.disk, path));
  const auto other = std::ranges::find_if_not(names, belongs_to_backup);
  if (other == names.end() || is_store_directory(names)) co_return ok();
  co_return fail(ErrorCode::kExists,
                 fmt::format("{} holds \"{}\": a backup that runs by itself needs a directory of "
                             "its own",
                             path, *other));
}

// B2: the log of the backup begins at txid 1, or at or below one of its images.
Task<Result<void>> RunningBackup::secure_start() {
  StoredLog& log = target_->log();
  const LogStart start = source_->start();
  const TxId tip = log.tip().txid;
  const bool gap = tip < start.position.txid;
  const TxId needed = gap ? start.position.txid : log.start().position.txid;
  if (needed == TxId()) co_return ok();
  CO_ASSIGN_OR_RETURN(const std::vector<TxId> newest, co_await log.images().counted(1));
  if (newest.empty() || newest.front() < needed) {
    if (!gap) CO_TRY(co_await check_in_source(*source_, log.tip()));
    const Result<void> copied = co_await copy_image(needed);
    if (!copied) co_return fail(needs_image(copied.error(), needed));
  }
  if (!gap) co_return ok();
  CHECK(log.version().backup, log.address());  // only a backup may skip txids
  CO_TRY(co_await target_->keeper().restart(start));
  seams_.log(LogLevel::kWarning,
             fmt::format("txids {} to {} were purged before a backup took them: the log of {} "
                         "begins anew behind them",
                         tip.next().value, needed.value, log.address()));
  co_return ok();
}

// B3
Task<Result<void>> RunningBackup::copy_image(TxId least) {
  const ImageSearch search{plan_.journal, plan_.images, least};
  CO_ASSIGN_OR_RETURN(const SourceImage image,
                      co_await newest_good_image(seams_, *source_, search));
  co_return co_await target_->put_image(image);
}

Task<Result<void>> RunningBackup::add_new_image() {
  CO_ASSIGN_OR_RETURN(const auto held, co_await target_->log().images().list());
  const TxId newest = held.empty() ? TxId() : held.front().position.txid;
  const Result<void> copied = co_await copy_image(newest.next());
  co_return ended_with(copied, ErrorCode::kNotFound) ? ok() : copied;
}

Task<Result<void>> RunningBackup::copy_log(std::uint64_t began_us) {
  CO_TRY(co_await secure_start());
  StoredLog& log = target_->log();
  UnheardWork watcher;
  const CopiedLog copy = target_->as_copied_log();
  CO_TRY(co_await copy_frames(*source_, copy, source_->end().txid, watcher));
  const BackupNote note{log.end().txid, began_us};
  co_return co_await write_backup_note(log.objects(), note);  // B7
}

// B4
Task<Result<void>> RunningBackup::remove_old() {
  StoredLog& log = target_->log();
  CO_ASSIGN_OR_RETURN(auto held, co_await log.images().list());
  if (held.size() > plan_.images_kept) {
    CO_TRY(co_await log.images().retain(plan_.images_kept));
    CO_ASSIGN_OR_RETURN(held, co_await log.images().list());
  }
  if (held.size() < plan_.images_kept) co_return co_await target_->pack();
  co_return co_await target_->keeper().purge(held.back().position.txid);
}

}  // namespace varve
