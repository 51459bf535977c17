#include "tools/repair/recover.h"

#include <fmt/format.h>
#include <sstream>

#include "base/result.h"
#include "editlog/verify/recovery_record.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/restore/file_swap.h"
#include "journal/backup/restore/repair_work.h"
#include "journal/kinds/journal_kind.h"
#include "journal/shared/shared_epochs.h"
#include "tools/repair/dropped_frames.h"
#include "tools/repair/plan_text.h"

namespace varve {
namespace {

constexpr std::size_t kPreviewLines = 11;  // the first one names the columns
constexpr std::size_t kPreviewColumns = 200;
constexpr std::chrono::seconds kMemberPatience{3};

Result<void> confirm(JournalConsole& console, const RecoverOptions& options,
                     const std::string& words) {
  if (options.dry_run) return fail(ErrorCode::kRefused, "this was a dry run: nothing was changed");
  if (options.yes) return ok();
  console.step(fmt::format("Type \"{}\" to go on:", words));
  if (options.typed() == words) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("nothing was changed: type \"{}\", or use --yes", words));
}

Task<Result<void>> preview_dropped(JournalConsole& console, const Inventory& all,
                                   const RepairPlan& plan) {
  std::size_t shown = 0;
  const DroppedLines show = [&](const std::string& text) -> kj::Promise<Result<bool>> {
    std::istringstream lines(text);
    for (std::string line; shown < kPreviewLines && std::getline(lines, line); ++shown) {
      if (shown == 0)
        console.step(fmt::format(
            "\nGood transactions are dropped. {} will have all of them. The first ones:",
            dropped_file_name(plan.number)));
      console.step(line.size() > kPreviewColumns ? line.substr(0, kPreviewColumns) + "..." : line);
    }
    return Result<bool>(shown < kPreviewLines);
  };
  CO_TRY(co_await print_dropped(console.seams().disk, all, plan, console.options(), show));
  if (shown > 0 && !plan.one_of_several)
    console.step(
        "To keep them, name another copy with --from, or go on behind the damage with "
        "--skip-lost.\n");
  co_return ok();
}

// A new lineage beside a working quorum would split the cluster in two.
Task<Result<void>> check_majority_is_lost(Seams seams, const Inventory& all) {
  JournalUrl url = quorum_url({}, all.folders.home.substr(all.folders.home.rfind('/') + 1));
  for (const Member& member : all.facts.newest.members)
    if (!member.address.empty()) url.hosts.push_back(member.address);
  if (url.hosts.empty()) co_return ok();
  const QuorumFindings findings = co_await survey_quorum(seams, url, kMemberPatience);
  if (objection_to_writing(findings) || findings.best()->state->namespace_id != all.id.namespace_id)
    co_return ok();
  co_return fail(ErrorCode::kRefused,
                 fmt::format("journal {} needs no new lineage: a majority of {} answers; replace "
                             "the lost members with `varve journal replace`",
                             url.name, members_text(findings.configuration)));
}

// No lock keeps the writer of a shared journal away. So this takes the plan's epoch, and then
// checks that the log has not grown since the plan was made.
Task<Result<void>> fence_writers(JournalConsole& console, const RecoverOptions& options,
                                 const RepairPlan& plan) {
  const Seams seams = console.seams();
  CO_ASSIGN_OR_RETURN(auto epochs, co_await seams.disk.create_directory(plan.target.epochs()));
  const Error in_use(
      ErrorCode::kLocked,
      plan.target.home + " is in use: stop all programs that use it, and run the command again");
  auto taken = co_await epochs->create(epoch_name(plan.slots.promised));
  if (!taken) co_return fail(taken.error().code() == ErrorCode::kExists ? in_use : taken.error());
  CO_TRY(co_await epochs->sync());
  CO_ASSIGN_OR_RETURN(const JournalUrl url, typed_journal(options.place));
  CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(seams.disk, url, options.images));
  CO_ASSIGN_OR_RETURN(const Inventory now, co_await take_inventory(console, folders, options.from));
  CO_ASSIGN_OR_RETURN(const RepairPlan again, plan_recovery(now, options.choices, seams.random));
  if (again.chain.end != plan.chain.end || again.lost_upto != plan.lost_upto)
    co_return fail(in_use);
  co_return ok();
}

// The folder "images" beside the journal is only a guess. Another program may need its files.
Result<void> check_guessed_images(const Inventory& all) {
  if (all.folders.images.starts_with(all.folders.home + "/")) return ok();
  bool of_another = false;
  for (const FoundImage& image : all.images) {
    if (image.own && image.point) return ok();
    of_another |= image.own && image.other_namespace;
  }
  if (!of_another) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("{} has the images of another journal: name the folder of this "
                          "journal's images with --images",
                          all.folders.images));
}

Task<Result<void>> plan_and_repair(JournalConsole& console, const RecoverOptions& options,
                                   const JournalFolders& folders) {
  CO_ASSIGN_OR_RETURN(const Inventory all, co_await take_inventory(console, folders, options.from));
  if (options.images.empty()) CO_TRY(check_guessed_images(all));
  CO_ASSIGN_OR_RETURN(const RepairPlan plan,
                      plan_recovery(all, options.choices, console.seams().random));
  if (!plan.needed) {
    console.step(fmt::format("{} needs no recovery: it is whole up to txid {}", folders.home,
                             plan.chain.end.txid.value));
    co_return ok();
  }
  if (plan.founder) CO_TRY(co_await check_majority_is_lost(console.seams(), all));
  const std::vector<std::string> lines = plan_lines(all, plan);
  for (const std::string& line : lines) console.step(line);
  CO_TRY(co_await preview_dropped(console, all, plan));
  CO_TRY(confirm(console, options,
                 plan.founder ? fmt::format("lineage {}", plan.slots.lineage) : "recover"));
  if (folders.shared) CO_TRY(co_await fence_writers(console, options, plan));
  ViewOptions format;
  format.json = true;
  format.secrets = Secrets::kShow;  // the file is as private as the log
  const DroppedPrinter dropped = [&](DroppedLines take) {
    return print_dropped(console.seams().disk, all, plan, format, std::move(take));
  };
  CO_TRY(co_await carry_out(console, all, plan, options.by, lines, dropped));
  console.step(fmt::format("{} is recovered up to txid {}; `varve log stat` shows the record",
                           folders.home, plan.chain.end.txid.value));
  co_return ok();
}

}  // namespace

Task<Result<void>> recover_journal(JournalConsole& console, RecoverOptions options) {
  Disk& disk = console.seams().disk;
  CO_ASSIGN_OR_RETURN(const JournalUrl url, typed_journal(options.place));
  if (!kind_of(url).traits().has_files)
    co_return fail(ErrorCode::kInvalidArgument,
                   "a recovery works on the files of one node: stop the node, and name the "
                   "journal's directory on it");
  CO_ASSIGN_OR_RETURN(const auto folders, co_await find_folders(disk, url, options.images));
  if (options.check_user && !options.dry_run) CO_TRY(options.check_user(folders.home));
  CO_ASSIGN_OR_RETURN(auto home, co_await disk.open_directory(folders.home));
  CO_ASSIGN_OR_RETURN(const auto lock, co_await home->lock());
  CO_ASSIGN_OR_RETURN(const auto steps, co_await unfinished_swap(disk, folders));
  if (steps.empty()) co_return co_await plan_and_repair(console, options, folders);
  console.step(
      folders.home +
      ": a recovery was interrupted; all its files are written, and only renames are left");
  CO_TRY(confirm(console, options, "recover"));
  CO_TRY(co_await finish_swap(disk, folders.home, steps));
  console.step(folders.home + " is recovered; `varve log stat` shows the record");
  co_return ok();
}

}  // namespace varve
