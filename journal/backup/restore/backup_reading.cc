#include "journal/backup/restore/backup_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "editlog/format/directory_survey.h"
#include "fsimage/image_names.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/directory_backup.h"
#include "journal/kinds/journal_kind.h"
#include "journal/view/stored_remains.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

// Returns the last txid before the first frame that was written after `wall_us`. nullopt: no frame
// was written after that time.
Task<Result<std::optional<TxId>>> txid_at_time(Disk& disk, const Inventory& all,
                                               std::uint64_t wall_us) {
  const FrameRun* later = nullptr;
  for (const FrameRun& run : all.runs) {
    if (run.wall_us_max > wall_us && (later == nullptr || run.before.txid < later->before.txid))
      later = &run;
  }
  if (later == nullptr) co_return std::optional<TxId>();
  for (RunReader reader(disk, *later, later->last);;) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
    for (const FramePtr& frame : frames) {
      const FrameHeader& header = frame->header();
      if (header.wall_us <= wall_us) continue;
      const TxId before = header.first().previous();
      const auto has_it = [before](const FrameRun& run) {
        return run.before.txid < before && before <= run.last.txid;
      };
      if (std::ranges::any_of(all.runs, has_it)) co_return std::optional(before);
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("{} has no log of {}; the next transaction is txid {} of {}",
                                 all.folders.home, to_utc(wall_us), header.first_txid,
                                 to_utc(header.wall_us)));
    }
  }
}

// Returns the folders in which a backup in a directory keeps its logs from before a gap.
Task<Result<std::vector<std::string>>> earlier_logs(Disk& disk, std::string home) {
  std::vector<std::string> logs;
  if (!home.ends_with("/journal")) co_return logs;
  const std::string backup = home.substr(0, home.rfind('/') + 1);
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, backup));
  for (const std::string& name : names) {
    if (!name.starts_with(kEarlierLogPrefix)) continue;
    CO_ASSIGN_OR_RETURN(const auto files, co_await names_in_folder(disk, backup + name));
    if (!survey(files).segments.empty()) logs.push_back(backup + name);
  }
  co_return logs;
}

// Adds the unbroken run of frames after `at` to the inventory, and returns its last txid.
Task<Result<TxId>> add_stored_frames(WorkContext& context, StoredRemains& remains, TxId at,
                                     const FrameRun& like, Inventory& all) {
  kj::Own<FrameReader> reader = remains.read_after(at);
  for (std::uint64_t offset = 0;; context.reached(at, remains.named())) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader->next());
    if (views.empty()) co_return at;
    for (const FrameView& view : views) {
      add_to_runs(all.runs, like, offset, *aligned_frame(view), all.facts);
      offset += view.bytes().size();
      at = view.header->last();
    }
  }
}

Task<Result<void>> add_stored_log(WorkContext& context, std::shared_ptr<StoredRemains> remains,
                                  Inventory& all) {
  all.folders.home = remains->address();
  all.folders.images = object_in(remains->address(), kStoredImagesFolder);
  all.id = lineage_of(remains->journal());
  all.committed_only = all.end_is_named = true;
  if (const std::optional<StoredVersion>& version = remains->version()) {
    all.small.start = version->start.position;
    if (const auto members = decode_configuration(as_bytes(version->start.configuration)))
      all.facts.note(*members);
  }
  FrameRun like;
  like.file.folder = remains->address();
  like.remote = [remains](LogPosition after) -> kj::Promise<Result<kj::Own<FrameReader>>> {
    return Result<kj::Own<FrameReader>>(remains->read_after(after.txid));
  };
  std::optional<TxId> reached;
  const std::vector<TxId> entries = remains->entries();
  for (const TxId entry : entries) {
    if (reached && entry <= *reached) continue;
    CO_ASSIGN_OR_RETURN(reached, co_await add_stored_frames(context, *remains, entry, like, all));
  }
  // Each round records where it ended, so that the loss of the newest objects is noticed (B7).
  all.named = remains->named();
  if (remains->is_archive_alone())
    context.note(
        "an archive has only images and finished segments: the transactions after them "
        "were in the journal's own store");
  co_return ok();
}

// Adds the images up to `wanted.to`, newest first. Stops at the first intact one, unless
// `wanted.all_states` is set.
Task<Result<void>> add_stored_images(WorkContext& context, StoredRemains& remains,
                                     const BackupReading& wanted, Inventory& all) {
  std::multimap<std::string, Directory*, std::greater<>> offers;
  for (std::size_t rank = 0;; ++rank) {
    FoundFiles found = remains.images(rank);
    if (found.names.empty()) break;
    for (const std::string& name : found.names) offers.emplace(name, found.directory.get());
    all.connections.push_back(shared_from(kj::mv(found.directory)));
  }
  for (const auto& offer : offers) {
    if (wanted.to && parse_image_name(offer.first) > *wanted.to) continue;
    const FilePath path{all.folders.images, offer.first};
    context.progress("reading " + path.text());
    CO_ASSIGN_OR_RETURN(const FoundImage image,
                        co_await examine_image(context, path, all.id, offer.second));
    all.images.push_back(image);
    if (!image.point) continue;
    if (const auto members = decode_configuration(as_bytes(image.point->configuration)))
      all.facts.note(*members);
    if (image.defect.empty() && !wanted.all_states) break;
  }
  co_return ok();
}

// Reports the gaps between runs of frames. A purge leaves the fences behind, with gaps between
// them, so only a gap after a run with transactions is reported.
void note_holes(WorkContext& context, const Inventory& all) {
  for (std::size_t i = 1; i < all.runs.size(); ++i) {
    const FrameRun& before = all.runs[i - 1];
    const TxId behind = all.runs[i].before.txid;
    if (before.last.txid < behind && before.has_transactions)
      context.note(fmt::format("{} has no log of txids {} to {}", all.folders.home,
                               before.last.txid.next().value, behind.value));
  }
}

}  // namespace

Task<Result<Inventory>> read_backup(WorkContext& context, JournalUrl url, BackupReading& wanted) {
  const Seams seams = context.seams();
  const KindTraits traits = kind_of(url).traits();
  if (traits.has_nodes)
    co_return fail(ErrorCode::kInvalidArgument, "the backup is not a directory, nor a store");
  Inventory all;
  std::shared_ptr<StoredRemains> remains;
  if (traits.has_files) {
    CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(seams.disk, url, ""));
    std::vector<std::string> earlier;
    if (wanted.to || wanted.to_wall_us || wanted.all_states) {
      CO_ASSIGN_OR_RETURN(earlier, co_await earlier_logs(seams.disk, folders.home));
    }
    CO_ASSIGN_OR_RETURN(all, co_await take_inventory(context, folders, earlier));
    all.committed_only = !earlier.empty();
  } else {
    CO_ASSIGN_OR_RETURN(remains, co_await StoredRemains::open(seams, url, wanted.archived));
    CO_TRY(co_await add_stored_log(context, remains, all));
    note_holes(context, all);
  }
  if (wanted.to_wall_us) {
    CO_ASSIGN_OR_RETURN(wanted.to, co_await txid_at_time(seams.disk, all, *wanted.to_wall_us));
    if (!wanted.to)
      context.note(fmt::format(
          "the backup has no transaction after that time, {}; a time without a zone is UTC",
          to_utc(*wanted.to_wall_us)));
  }
  if (remains) CO_TRY(co_await add_stored_images(context, *remains, wanted, all));
  if (remains || wanted.to) CO_TRY(co_await find_stops(context, all, wanted.to.value_or(TxId())));
  for (const LocatedFinding& finding : all.damage)
    context.note(finding.line(all.folders.home + "/" + finding.file));
  for (const FoundImage& image : all.images)
    if (!image.defect.empty()) context.note(image.defect);
  co_return std::move(all);
}

}  // namespace varve
