#include "tools/repair/restore.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "editlog/format/sealed_text.h"
#include "editlog/verify/recovery_record.h"
#include "journal/kinds/journal_kind.h"
#include "tools/repair/file_swap.h"
#include "tools/repair/repair_work.h"
#include "tools/repair/stored_backup.h"

namespace varve {
namespace {

// Only an interrupted restore may have left something there.
Task<Result<void>> check_unused(Disk& disk, const JournalFolders& target) {
  std::vector<std::string> folders = target.logs;
  folders.push_back(target.home);
  folders.push_back(target.epochs());
  folders.push_back(target.images);
  for (const std::string& folder : folders) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
    for (const std::string& name : names)
      if (!name.ends_with(kStagedSuffix) && name != "lost+found" &&
          std::ranges::count(folders, folder + "/" + name) == 0)
        co_return fail(
            ErrorCode::kExists,
            fmt::format("{} holds {}: restore into missing or empty directories", folder, name));
  }
  co_return ok();
}

// The swap must be that of the same restore. Its audit record tells.
Task<Result<void>> finish_interrupted(Disk& disk, std::string home,
                                      const std::vector<SwapStep>& steps,
                                      const std::vector<std::string>& lines) {
  const std::string name = recovery_record_name(1);
  const std::vector<std::string> names{name + std::string(kStagedSuffix), name};
  CO_ASSIGN_OR_RETURN(auto directory, co_await disk.open_directory(home));
  for (const std::string& file : names) {
    const auto text = co_await read_text(*directory, file, kRecoveryRecordBytesMax);
    const auto record = decode_recovery_record(text.value_or(""));
    if (record && record->lines == lines && std::ranges::count(steps, name, &SwapStep::to) > 0)
      co_return co_await finish_swap(disk, home, steps);
  }
  co_return fail(ErrorCode::kRefused,
                 fmt::format("{} holds another restore or a recovery that was interrupted: finish "
                             "that with `varve recover`, or restore into another directory",
                             home));
}

// The last transaction before the first frame that was written later. nullopt: none was.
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

// Also turns options.to_wall_us into options.to.
Task<Result<Inventory>> read_backup(JournalConsole& console, JournalUrl url,
                                    RestoreOptions& options) {
  Disk& disk = console.seams().disk;
  const bool has_files = kind_of(url).traits().has_files;
  Inventory all;
  if (has_files) {
    CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(disk, url, ""));
    const std::vector<std::string> no_others;
    CO_ASSIGN_OR_RETURN(all, co_await take_inventory(console, folders, no_others));
  } else {
    CO_TRY(co_await add_stored_log(console, url, all));
  }
  if (options.to_wall_us) {
    CO_ASSIGN_OR_RETURN(options.to, co_await txid_at_time(disk, all, *options.to_wall_us));
    if (!options.to) console.note("the backup has no transaction after that time");
  }
  if (!has_files)
    CO_TRY(co_await add_stored_image(console, url, options.to.value_or(TxId{UINT64_MAX}), all));
  if (!has_files || options.to)
    CO_TRY(co_await find_stops(console, all, options.to.value_or(TxId())));
  co_return std::move(all);
}

Task<Result<void>> restore_into(JournalConsole& console, RestoreOptions options, JournalUrl from,
                                const JournalFolders& target) {
  Disk& disk = console.seams().disk;
  CO_ASSIGN_OR_RETURN(const auto steps, co_await unfinished_swap(disk, target));
  if (steps.empty()) CO_TRY(co_await check_unused(disk, target));
  CO_ASSIGN_OR_RETURN(const Inventory all, co_await read_backup(console, from, options));
  const JournalFolders& backup = all.folders;
  for (const LocatedFinding& finding : all.damage)
    console.note(finding.line(backup.home + "/" + finding.file));
  for (const FoundImage& image : all.images)
    if (!image.defect.empty()) console.note(image.defect);
  CO_ASSIGN_OR_RETURN(const RepairPlan plan,
                      plan_restore(all, target, options.to, console.seams().random));
  const std::vector<std::string> lines(
      1, fmt::format("restored the state of txid {} from {} (namespace {}, lineage {})",
                     plan.chain.end.txid.value, backup.home, to_hex(all.id.namespace_id),
                     all.id.lineage));
  if (!steps.empty()) {
    CO_TRY(co_await finish_interrupted(disk, target.home, steps, lines));
    console.step("finished the interrupted run, which " + lines.front());
    co_return ok();
  }
  CO_TRY(co_await carry_out(console, all, plan, options.by, lines));
  console.step(lines.front());
  console.step(fmt::format("{} is a new journal of namespace {}, with its images in {}",
                           target.home, to_hex(plan.slots.namespace_id), target.images));
  co_return ok();
}

Task<Result<void>> restore_into_directory(JournalConsole& console, const RestoreOptions& options,
                                          JournalUrl from, JournalUrl to) {
  Disk& disk = console.seams().disk;
  if (kind_of(from).traits().has_files) CO_TRY(co_await find_folders(disk, from, ""));
  CO_ASSIGN_OR_RETURN(auto home, co_await disk.create_directory(to.path));
  CO_ASSIGN_OR_RETURN(const auto lock, co_await home->lock());
  CO_ASSIGN_OR_RETURN(const auto target, co_await find_folders(disk, to, options.images));
  co_return co_await restore_into(console, options, from, target);
}

}  // namespace

Task<Result<void>> restore_journal(JournalConsole& console, RestoreOptions options) {
  CO_ASSIGN_OR_RETURN(const auto from, co_await typed_copy(console.seams().disk, options.backup));
  CO_ASSIGN_OR_RETURN(const JournalUrl to, typed_journal(options.place));
  if (kind_of(from).traits().has_nodes)
    co_return fail(ErrorCode::kInvalidArgument,
                   options.backup + " is not a directory, nor a store");
  if (kind_of(to).traits().has_files)
    co_return co_await restore_into_directory(console, options, from, to);

  CO_ASSIGN_OR_RETURN(const std::string scratch, options.scratch());
  CO_ASSIGN_OR_RETURN(const JournalUrl between, typed_journal(scratch + "/journal"));
  CO_TRY(co_await restore_into_directory(console, options, from, between));
  console.step(
      fmt::format("moving it; after a failure go on with: varve journal format --from {} '{}'",
                  between.path, options.place));
  TransferOptions transfer;
  transfer.log = {.segment_bytes = 256u << 10, .disk_reserve_bytes = 0};
  transfer.images = options.images;
  transfer.writer_name = "varve restore";
  CO_TRY(co_await move_journal(console.seams(), between, to, transfer, console));
  console.step(options.place + " is the new journal");
  co_return ok();
}

}  // namespace varve
