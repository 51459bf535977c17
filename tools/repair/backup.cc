#include "tools/repair/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "journal/backup/backup_completion.h"
#include "journal/backup/copy/image_search.h"
#include "journal/backup/running_backup.h"
#include "journal/health/prometheus_writer.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"
#include "tools/repair/backup_verify.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kMetricsInterval{5000};

std::string backup_metrics(const Status::Backup& status, std::uint64_t wall_us) {
  const double age = std::chrono::duration<double>(status.age).count();
  PrometheusWriter out;
  out.family("varve_backup_age_seconds", "gauge",
             "The backup has all that was committed this long ago.");
  out.sample({}, age);
  out.family("varve_backup_complete_timestamp_seconds", "gauge",
             "The same moment in seconds since 1970; 0: no round has succeeded yet.");
  out.sample({}, status.txid == TxId() ? 0 : (static_cast<double>(wall_us) / 1e6) - age);
  out.family("varve_backup_txid", "gauge", "A restore reaches this transaction.");
  out.sample({}, status.txid.value);
  out.family("varve_backup_failures_total", "counter", "Rounds that have failed.");
  out.sample({}, status.failed);
  return out.text();
}

Task<Result<void>> keep_metrics(JournalConsole& console, const RunningBackup& backup,
                                const BackupOptions& options) {
  Clock& clock = console.seams().clock;
  CO_TRY(options.metrics(backup_metrics(backup.status(), clock.wall_us())));
  for (bool failed = false;;) {
    co_await clock.after(std::min(options.interval, kMetricsInterval));
    const Result<void> written = options.metrics(backup_metrics(backup.status(), clock.wall_us()));
    if (!written && !failed) console.note(written.error().text());
    failed = !written;
  }
}

// Only the first round can end the command: a wrong address or key should not look like an outage.
Task<Result<void>> make_rounds(RunningBackup& backup) {
  const Result<void> first = co_await backup.round();
  if (!first) {
    const ErrorCode code = first.error().code();
    if (code != ErrorCode::kIo && code != ErrorCode::kNoSpace && code != ErrorCode::kBusy &&
        backup.status().txid == TxId())
      co_return first;
  }
  const std::function<bool()> always = [] { return true; };
  co_await backup.keep(always);
  co_return ok();
}

// The newest log of a backup has the txids above `start`, up to `end`.
struct BackupSpan {
  TxId start;
  TxId end;
};

// Only for a message, so a backup that is missing or cannot be read counts as empty.
Task<BackupSpan> span_of_backup(Seams seams, JournalUrl backup) {
  if (kind_of(backup).traits().has_files) {
    const auto folders = co_await find_folders(seams.disk, backup, "");
    if (folders) backup = folders->url();
  }
  UnheardWork unheard;
  const auto found = co_await kind_of(backup).describe(seams, backup, unheard);
  if (!found) co_return BackupSpan();
  co_return BackupSpan{(*found)->start().position.txid, (*found)->end().txid};
}

// The images of a file:// journal may be anywhere, so the operator may have forgotten --images.
Task<void> tell_of_missing_image(JournalConsole& console, const BackupPlan& plan) {
  if (!kind_of(plan.journal).traits().own_directory) co_return;
  const auto images = co_await kind_of(plan.target).find_images(console.seams(), plan.target);
  if (!images || images->names.empty()) console.step(kNoImageFound);
}

Task<Result<void>> back_up_by_hand(JournalConsole& console, BackupPlan plan, JournalUrl to,
                                   std::string name) {
  const BackupSpan before = co_await span_of_backup(console.seams(), to);
  RunningBackup backup(console.seams(), plan, nullptr);
  const Result<void> done = co_await backup.round();
  if (!done) co_return done;
  co_await tell_of_missing_image(console, plan);
  const TxId end = backup.status().txid;
  // The txids in a gap were not copied.
  const BackupSpan after = co_await span_of_backup(console.seams(), plan.target);
  const std::uint64_t added = end.value - std::min(std::max(before.end, after.start), end).value;
  console.step(fmt::format("{} has the state of txid {}; {} {} new", name, end.value, added,
                           added == 1 ? "transaction is" : "transactions are"));
  co_return ok();
}

// `to` is a store or a directory.
Task<Result<void>> back_up_to(JournalConsole& console, JournalUrl journal, JournalUrl to,
                              BackupOptions options) {
  BackupPlan plan{
      journal,         options.images, to, options.interval, options.images_kept.value_or(0),
      options.history, &console};
  plan.host = options.host;
  plan.follows = options.follow;
  if (kind_of(to).traits().has_files) {
    CO_ASSIGN_OR_RETURN(plan.target, parse_backup_address(to.path));
  }
  if (kind_of(journal).traits().has_files) {
    CO_ASSIGN_OR_RETURN(const auto found, co_await find_folders(console.seams().disk, journal, ""));
    plan.journal = found.url();
    if (plan.images.empty()) plan.images = found.images;
  }
  if (!options.follow) co_return co_await back_up_by_hand(console, plan, to, options.directory);
  console.expect_silence();
  TxId said;
  RunningBackup backup(console.seams(), plan, [&](const BackupState& state) {
    if (std::exchange(said, state.status.txid) != state.status.txid && said != TxId())
      console.step(fmt::format("{} has the state of txid {}", options.directory, said.value));
  });
  kj::Promise<Result<void>> work = make_rounds(backup);
  if (options.metrics) work = work.exclusiveJoin(keep_metrics(console, backup, options));
  co_return co_await kj::mv(work);
}

Task<Result<void>> forget_as_asked(JournalConsole& console, JournalUrl journal, JournalUrl to,
                                   std::string name) {
  if (kind_of(journal).traits().has_files) {
    CO_ASSIGN_OR_RETURN(const auto found, co_await find_folders(console.seams().disk, journal, ""));
    journal = found.url();
  }
  std::string target = kind_of(to).traits().has_files ? to.path : name;
  if (to.store == directory_address(to.store.path)) target = to.store.path;  // an existing backup
  CO_TRY(co_await forget_backup(console.seams(), journal, target));
  console.step(fmt::format(
      "the journal waits for {} no more, unless a process continues that backup or begins it anew; "
      "its files stay",
      name));
  co_return ok();
}

}  // namespace

Task<Result<void>> back_up_journal(JournalConsole& console, BackupOptions options) {
  if (options.verify && options.directory.empty()) std::swap(options.place, options.directory);
  if (options.verify) co_return co_await verify_backup(console, options.directory, options.place);
  Disk& disk = console.seams().disk;
  CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await typed_copy(disk, options.place));
  CO_ASSIGN_OR_RETURN(const JournalUrl to, co_await typed_copy(disk, options.directory));
  const KindTraits traits = kind_of(to).traits();
  if (traits.has_nodes || traits.has_files != traits.own_directory)
    co_return fail(ErrorCode::kInvalidArgument,
                   options.directory + " is not a directory, nor a store");
  if (options.forget) co_return co_await forget_as_asked(console, url, to, options.directory);
  if (!options.images.empty()) {
    const auto folder = co_await disk.open_directory(options.images);
    if (!folder) console.note(folder.error().within("--images names no folder").text());
  }
  co_return co_await back_up_to(console, url, to, options);
}

}  // namespace varve
