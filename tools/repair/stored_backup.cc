#include "tools/repair/stored_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/kinds/running_backup.h"
#include "journal/kinds/stored_view.h"
#include "journal/stored/stored_reader.h"
#include "pages/prometheus_writer.h"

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
Task<Result<void>> make_rounds(RunningBackup& backup, bool follow) {
  const Result<void> first = co_await backup.round();
  if (!follow) co_return first;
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

// A store that does not answer has lost nothing.
bool is_loss(const Error& error) {
  return blames_the_file(error) && error.code() != ErrorCode::kIo;
}

Task<Result<void>> add_stored_segment(StoredLog& log, SegmentInfo segment, const FrameRun& like,
                                      Inventory& all) {
  kj::Own<FrameReader> reader = read_stored(log, segment.name.first.previous(), segment.last);
  for (std::uint64_t offset = 0;;) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader->next());
    if (views.empty()) co_return ok();
    for (const FrameView& view : views) {
      add_to_runs(all.runs, like, offset, *aligned_frame(view), all.facts);
      offset += view.bytes().size();
    }
  }
}

}  // namespace

Task<Result<void>> back_up_to_store(JournalConsole& console, JournalUrl journal, JournalUrl to,
                                    BackupOptions options) {
  BackupPlan plan{journal, options.images, to, options.interval,
                  options.images_kept.value_or(Options().backup_images_kept)};
  if (kind_of(to).traits().has_files) {
    CO_ASSIGN_OR_RETURN(plan.target, parse_backup_address(to.path));
  }
  if (kind_of(journal).traits().has_files) {
    CO_ASSIGN_OR_RETURN(const auto found, co_await find_folders(console.seams().disk, journal, ""));
    plan.journal = found.url();
    if (plan.images.empty()) plan.images = found.images;
  }
  TxId said;
  RunningBackup backup(console.seams(), plan, [&](const BackupState& state) {
    if (std::exchange(said, state.status.txid) != state.status.txid)
      console.step(fmt::format("{} has the state of txid {}", options.directory, said.value));
  });
  kj::Promise<Result<void>> work = make_rounds(backup, options.follow);
  if (options.metrics) work = work.exclusiveJoin(keep_metrics(console, backup, options));
  co_return co_await kj::mv(work);
}

Task<Result<void>> add_stored_log(JournalConsole& console, JournalUrl url, Inventory& all) {
  StoredPlace place = place_to_view(url);
  // The note comes first, because the backup may grow meanwhile.
  place.reading = StoredPlace::Reading::kNoLog;
  CO_ASSIGN_OR_RETURN(auto log, co_await open_to_view(console.seams(), place));
  CO_ASSIGN_OR_RETURN(const auto note, co_await read_backup_note(log->objects()));
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await log->objects().list(kTailFolder));
  place.reading = StoredPlace::Reading::kUpToDamage;
  CO_ASSIGN_OR_RETURN(log, co_await open_to_view(console.seams(), place));
  const auto source = shared_from(kj::heap<StoredSource>(log));
  all.connections.push_back(source);
  all.folders.home = log->address();
  all.folders.images = log->objects().where(kStoredImagesFolder);
  all.id = lineage_of(log->version());
  all.small.start = log->start().position;
  all.small.marks.push_back(log->end());
  all.facts.note(source->configuration());
  // B7
  all.named = std::max(log->end().txid, note ? note->txid : TxId());
  for (const std::string& name : tail) {
    const TxId first{parse_stored_number(name).value_or(0)};
    if (first > log->tip().txid) all.named = std::max(all.named, first);
  }

  FrameRun like;
  like.file.folder = log->address();
  like.quorum = source.get();
  const std::vector<SegmentInfo> segments = log->segments();
  for (const SegmentInfo& segment : segments) {
    const Result<void> read = co_await add_stored_segment(*log, segment, like, all);
    if (!read && !is_loss(read.error())) co_return read;
    if (!read) console.note(read.error().text());
    console.reached(segment.last, log->end().txid);
  }
  co_return ok();
}

Task<Result<void>> add_stored_image(JournalConsole& console, JournalUrl url, TxId most,
                                    Inventory& all) {
  Result<FoundFiles> found = co_await kind_of(url).find_images(console.seams(), url);
  if (!found && found.error().code() == ErrorCode::kNotFound) co_return ok();
  if (!found) co_return fail(found.error());
  const std::shared_ptr<Directory> folder = shared_from(kj::mv(found->directory));
  all.connections.push_back(folder);
  std::ranges::reverse(found->names);
  for (const std::string& name : found->names) {
    if (parse_image_name(name) > most) continue;
    const FilePath path{all.folders.images, name};
    console.progress("reading " + path.text());
    const auto image = co_await examine_image(console.seams(), path, all.id, folder.get());
    if (!image && !is_loss(image.error())) co_return fail(image.error());
    all.images.push_back(image ? *image : FoundImage{.defect = image.error().text()});
    if (all.images.back().defect.empty()) break;
  }
  co_return ok();
}

}  // namespace varve
