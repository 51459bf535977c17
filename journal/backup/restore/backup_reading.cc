#include "journal/backup/restore/backup_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "editlog/format/time_search.h"
#include "journal/backup/restore/stored_inventory.h"
#include "journal/kinds/journal_kind.h"
#include "journal/view/stored_remains.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

// Gives `search` the frames of the run that lie above `seen`. The frames in the middle of most runs
// cannot change the result, so those runs are not read again.
Task<Result<void>> search_run(Disk& disk, const FrameRun& run, TxId seen, TimeSearch& search) {
  const bool has_the_time =
      run.wall_us_first <= search.wall_us() && search.wall_us() < run.wall_us_max;
  if (!run.steps_back && !has_the_time && seen <= run.before.txid) {
    search.add(run.before.txid.next(), run.last.txid, run.wall_us_first);
    search.add(run.before.txid.next(), run.last.txid, run.wall_us_max);
    co_return ok();
  }
  for (RunReader reader(disk, run, run.last); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
    for (const FramePtr& frame : frames)
      if (frame->header().first() > seen) search.add(frame->header());
  }
  co_return ok();
}

// Returns the last txid of the state at `wall_us`. nullopt: no frame was written after that time.
Task<Result<std::optional<TxId>>> txid_at_time(WorkContext& context, const Inventory& all,
                                               std::uint64_t wall_us) {
  std::multimap<TxId, const FrameRun*> in_order;
  for (const FrameRun& run : all.runs) in_order.emplace(run.before.txid, &run);
  TimeSearch search(wall_us);
  TxId seen;
  for (const auto& entry : in_order) {
    const FrameRun& run = *entry.second;
    if (run.last.txid > seen) CO_TRY(co_await search_run(context.seams().disk, run, seen, search));
    seen = std::max(seen, run.last.txid);
  }
  const TimeBorder border = search.border();
  if (border.is_in_doubt) co_return fail(ErrorCode::kRefused, border.clock_note());
  if (border.other) context.note(border.clock_note());
  if (!border.next) co_return std::optional<TxId>();
  if (border.is_in_log()) co_return std::optional(border.last);
  co_return fail(
      ErrorCode::kNotFound,
      fmt::format("{} has no log of {}; the next transaction is txid {} of {}", all.folders.home,
                  to_utc(wall_us), border.next->value, to_utc(border.next_us)));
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
  CO_TRY(co_await add_stored_runs(context, remains, all));
  // Each round records where it ended, so that the loss of the newest objects is noticed (B7).
  all.named = remains->named();
  if (remains->is_archive_alone())
    context.note(
        "an archive has only images and finished segments: the transactions after them "
        "were in the journal's own store");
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
    CO_ASSIGN_OR_RETURN(all, co_await take_inventory(context, folders, {}));
  } else {
    CO_ASSIGN_OR_RETURN(remains, co_await StoredRemains::open(seams, url, wanted.archived));
    CO_TRY(co_await add_stored_log(context, remains, all));
    note_holes(context, all);
  }
  CO_ASSIGN_OR_RETURN(const bool has_earlier, co_await add_earlier_files(context, url, all));
  if (has_earlier) {
    all.committed_only = true;
    if (remains) all.small.start.reset();  // the earlier log reaches back beyond that start
  }
  if (wanted.to_wall_us) {
    CO_ASSIGN_OR_RETURN(wanted.to, co_await txid_at_time(context, all, *wanted.to_wall_us));
    if (!wanted.to)
      context.note(fmt::format(
          "the backup has no transaction after that time, {}; a time without a zone is UTC",
          to_utc(*wanted.to_wall_us)));
  }
  const WantedImages images{.upto = wanted.to, .only_newest = !wanted.all_states};
  if (remains) CO_TRY(co_await add_stored_images(context, *remains, images, all));
  if (remains || has_earlier || wanted.to)
    CO_TRY(co_await find_stops(context, all, wanted.to.value_or(TxId())));
  for (const LocatedFinding& finding : all.damage)
    context.note(finding.line(all.folders.home + "/" + finding.file));
  for (const FoundImage& image : all.images)
    if (!image.defect.empty()) context.note(image.defect);
  co_return std::move(all);
}

}  // namespace varve
