#include "journal/backup/restore/restore.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"
#include "editlog/format/sealed_text.h"
#include "editlog/verify/recovery_record.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/backup/restore/backup_reading.h"
#include "journal/backup/restore/file_swap.h"
#include "journal/backup/restore/repair_work.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/place.h"
#include "journal/shared/shared_directory.h"
#include "journal/stored/stored_layout.h"

namespace varve {
namespace {

// Only an interrupted restore may have left something there.
Task<Result<void>> check_unused(Disk& disk, const JournalFolders& target) {
  std::vector<std::string> folders = target.logs;
  folders.push_back(target.home);
  folders.push_back(target.epochs());
  folders.push_back(target.images);
  const std::string store = shared_store_path(target.home, 0);
  if (target.shared) folders.insert(folders.end(), {store, object_in(store, kStoredImagesFolder)});
  // On file:// the next replica removes the heartbeats of the replica before it.
  const std::string heartbeats = target.shared ? "" : target.home + "/" + kNotesFolder;
  for (const std::string& folder : folders) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
    for (const std::string& name : names)
      if (!name.ends_with(kStagedSuffix) && name != "lost+found" &&
          folder + "/" + name != heartbeats &&
          (folder != store || name != kPartsFolder) &&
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

Task<Result<void>> restore_into(WorkContext& context, const RestoreOptions& options,
                                JournalUrl from, const RestoreTarget& place) {
  Disk& disk = context.seams().disk;
  const JournalFolders& target = place.folders;
  CO_ASSIGN_OR_RETURN(const auto steps, co_await unfinished_swap(disk, target));
  if (steps.empty()) CO_TRY(co_await check_unused(disk, target));
  BackupReading wanted{options.to, options.to_wall_us, options.archived};
  CO_ASSIGN_OR_RETURN(const Inventory all, co_await read_backup(context, from, wanted));
  const JournalFolders& backup = all.folders;
  CO_ASSIGN_OR_RETURN(
      const RepairPlan plan,
      plan_restore(all, place, wanted.to, context.seams().random, context.seams().clock.wall_us()));
  const std::vector<std::string> lines(
      1, fmt::format("restored the state of txid {} from {} (namespace {}, lineage {})",
                     plan.chain.end.txid.value, backup.home, to_hex(all.id.namespace_id),
                     all.id.lineage));
  if (!steps.empty()) {
    CO_TRY(co_await finish_interrupted(disk, target.home, steps, lines));
    context.step("finished the interrupted run, which " + lines.front());
    co_return ok();
  }
  if (options.epoch_above == Epoch()) context.note(note_on_epochs(plan));
  CO_TRY(co_await carry_out(context, all, plan, options.by, lines));
  context.step(lines.front());
  if (place.beyond)
    context.step(fmt::format("moving its log after txid {} to {}, as namespace {}",
                             plan.chain.start.txid.value, options.place,
                             to_hex(plan.slots.namespace_id)));
  else
    context.step(fmt::format("{} is a new journal of namespace {}, with its images in {}",
                             target.home, to_hex(plan.slots.namespace_id), target.images));
  co_return ok();
}

Task<Result<void>> restore_into_directory(WorkContext& context, const RestoreOptions& options,
                                          JournalUrl from, JournalUrl to,
                                          std::optional<Vacancy> beyond) {
  Disk& disk = context.seams().disk;
  if (kind_of(from).traits().has_files) CO_TRY(co_await find_folders(disk, from, ""));
  CO_ASSIGN_OR_RETURN(auto home, co_await disk.create_directory(to.path));
  CO_ASSIGN_OR_RETURN(const auto lock, co_await home->lock());
  RestoreTarget target{.beyond = std::move(beyond), .epoch_above = options.epoch_above};
  CO_ASSIGN_OR_RETURN(target.folders, co_await find_folders(disk, to, options.images));
  co_return co_await restore_into(context, options, from, target);
}

}  // namespace

Task<Result<void>> restore_journal(WorkContext& context, RestoreOptions options) {
  CO_ASSIGN_OR_RETURN(const auto from, co_await typed_copy(context.seams().disk, options.backup));
  CO_ASSIGN_OR_RETURN(const JournalUrl to, typed_journal(options.place));
  if (kind_of(from).traits().has_nodes)
    co_return fail(ErrorCode::kInvalidArgument,
                   options.backup + " is not a directory, nor a store");
  if (kind_of(to).traits().has_files)
    co_return co_await restore_into_directory(context, options, from, to, std::nullopt);

  CO_ASSIGN_OR_RETURN(const Vacancy vacancy, co_await look_at_target(context.seams(), to));
  CO_ASSIGN_OR_RETURN(const std::string scratch, options.scratch());
  CO_ASSIGN_OR_RETURN(const JournalUrl between, typed_journal(scratch + "/journal"));
  CO_TRY(co_await restore_into_directory(context, options, from, between, vacancy));
  TransferOptions transfer;
  transfer.log = {.segment_bytes = 256u << 10, .disk_reserve_bytes = 0};
  transfer.images = options.images;
  transfer.writer_name = "varve restore";
  const auto moved = co_await move_journal(context.seams(), between, to, transfer, context);
  // An earlier run may have finished the journal meanwhile.
  if (!moved && moved.error().code() == ErrorCode::kExists)
    CO_TRY(co_await look_at_target(context.seams(), to));
  if (!moved)
    co_return fail(
        moved.error().within("the restore is not finished, and the same command continues it"));
  context.step(options.place + " is the new journal");
  co_return ok();
}

}  // namespace varve
