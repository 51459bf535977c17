#include "tools/repair/recover.h"

#include <fmt/format.h>
#include <algorithm>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "editlog/verify/recovery_record.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/restore/file_swap.h"
#include "journal/backup/restore/repair_plan.h"
#include "journal/backup/restore/repair_work.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/quorum/status/replica_findings.h"
#include "journal/shared/shared_epochs.h"
#include "tools/view/frame_printer.h"
#include "tools/view/view_options.h"

namespace varve {
namespace {

// A plan as the operator reads it, and as the audit record keeps it.

constexpr std::size_t kLinesOfOneKindMax = 20;

std::string txids_text(TxId first, TxId last) {
  if (first == last) return fmt::format("txid {}", first.value);
  return fmt::format("txids {} to {}", first.value, last.value);
}

class PlanText {
 public:
  PlanText(const Inventory& all, const RepairPlan& plan)
      : all_(all), plan_(plan), chain_(plan.chain) {}

  std::vector<std::string> lines() && {
    add("journal", fmt::format("{}: namespace {}, lineage {}; images in {}", all_.folders.home,
                               to_hex(all_.id.namespace_id), all_.id.lineage, all_.folders.images));
    add_damage();
    add_sources();
    add_losses();
    add_result();
    return std::move(lines_);
  }

 private:
  void add(std::string_view kind, const std::string& text) {
    lines_.push_back(fmt::format("{:<8} {}", kind, text));
  }

  void add_some(std::string_view kind, const std::vector<std::string>& texts) {
    for (std::size_t i = 0; i < std::min(texts.size(), kLinesOfOneKindMax); ++i)
      add(kind, texts[i]);
    if (texts.size() > kLinesOfOneKindMax)
      add(kind, fmt::format("and {} more", texts.size() - kLinesOfOneKindMax));
  }

  void add_damage() {
    std::vector<std::string> texts;
    for (const LocatedFinding& finding : all_.damage) texts.push_back(finding.line(finding.file));
    for (const FoundImage& image : all_.images)
      if (image.own && !image.defect.empty()) texts.push_back(image.defect);
    add_some("damaged", texts);
  }

  void add_sources() {
    std::vector<std::string> texts;
    for (const auto& [run, last] : chain_.pieces)
      if (!run->own)
        texts.push_back(txids_text(run->before.txid.next(), last.txid) + " from " +
                        run->file.folder);
    for (const FoundImage* image : plan_.images)
      if (!image->own) texts.push_back("the image " + image->file.text());
    add_some("take", texts);
    add("keep", chain_.pieces.empty()
                    ? fmt::format("the state of txid {}, with an empty log", chain_.end.txid.value)
                    : txids_text(chain_.start.txid.next(), chain_.end.txid));
  }

  bool changes_no_state(const TxidRange& hole) const {
    TxId txid = hole.first;
    while (txid <= hole.last && all_.idle.contains(txid)) txid = txid.next();
    return txid > hole.last || std::ranges::any_of(plan_.images, [&](const FoundImage* image) {
             return image->point->position.txid >= hole.last;
           });
  }

  void add_losses() {
    const TxId end = chain_.end.txid;
    if (all_.small.start && all_.small.start->txid < chain_.start.txid)
      add("purge", txids_text(all_.small.start->txid.next(), chain_.start.txid) +
                       ": an image has their effect on the state");
    for (const TxidRange& hole : chain_.holes()) {
      const std::string txids = txids_text(hole.first, hole.last);
      if (changes_no_state(hole))
        add("fill", txids + " with placeholders: the state lacks nothing");
      else
        add("LOSE", txids + ": later transactions are applied without them");
    }
    if (plan_.lost_upto)
      add(plan_.one_of_several ? "drop" : "LOSE",
          fmt::format("{}: no copy that was named has a good txid {}",
                      txids_text(end.next(), *plan_.lost_upto), end.next().value));
    if (plan_.founder && !plan_.founder->address.empty())
      add("LOSE",
          fmt::format("every txid from {} on that only other members have; the members were {}",
                      end.next().value, members_text(all_.facts.newest)));
    else if (all_.open_end || (all_.small.marks.empty() && plan_.founder))
      add("doubt", fmt::format("the end of the log is corrupt: it may have continued after txid {}",
                               plan_.lost_upto.value_or(end).value));
  }

  void add_result() {
    std::vector<std::string> names;
    for (const FilePath& file : plan_.aside)
      names.push_back(original_name(file.text(), plan_.number));
    add_some("aside", names);
    if (plan_.founder) {
      add("result", fmt::format("lineage {}: nodes, images and backups of lineage {} do not fit it",
                                plan_.slots.lineage, all_.id.lineage));
      if (!plan_.founder->address.empty())
        add("result", plan_.founder->address + " is the only member");
    } else if (plan_.slots.tail_unknown) {
      add("result", "the node does not vote until a writer has filled it up");
    } else {
      add("result", "the same lineage: all frames keep their bytes");
    }
  }

  const Inventory& all_;
  const RepairPlan& plan_;
  const LogChain& chain_;
  std::vector<std::string> lines_;
};

std::vector<std::string> plan_lines(const Inventory& all, const RepairPlan& plan) {
  return PlanText(all, plan).lines();
}

// The transactions that can still be read, but stand behind the end of the recovered log.

// The frame that opened the run's segment may be lost, so the printer gets one that is made here.
void give_schema(FramePrinter& printer, const SegmentStart& schema) {
  const std::string record = encode(schema);
  FrameBuilder builder(transaction_space(record.size()));
  builder.add(as_bytes(record));
  const FramePtr frame = std::move(builder).seal(
      {.kind = FrameKind::kSegmentStart, .roll = true, .epoch = {1}, .first = {1}});
  // Without a schema it prints bytes.
  static_cast<void>(printer.begin_segment({&frame->header(), frame->body(), frame}));
}

std::vector<const FrameRun*> dropped_runs(const Inventory& all, const RepairPlan& plan) {
  std::vector<const FrameRun*> runs;
  for (const FrameRun& run : all.runs)
    if ((run.own || !plan.one_of_several) && is_later(run.last, plan.chain.end))
      runs.push_back(&run);
  std::ranges::sort(
      runs, {}, [](const FrameRun* run) { return std::pair(run->first_epoch, run->before.txid); });
  return runs;
}

// Prints each of them once, as `varve log cat` does.
Task<Result<void>> print_dropped(Disk& disk, const Inventory& all, const RepairPlan& plan,
                                 ViewOptions format, DroppedLines take) {
  StringSink lines;
  FramePrinter printer(format, lines);
  LogPosition printed = plan.chain.end;
  for (const FrameRun* run : dropped_runs(all, plan)) {
    give_schema(printer, all.facts.schema_at(run->last.txid));
    for (RunReader reader(disk, *run, run->last); !reader.done();) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await reader.next());
      for (const FramePtr& frame : frames) {
        if (!is_later(frame->header().position(), printed)) continue;
        printed = frame->header().position();
        printer.print({&frame->header(), frame->body(), frame});
      }
      CO_ASSIGN_OR_RETURN(const bool more, co_await take(lines.text()));
      if (!more) co_return ok();
      lines.clear();
    }
  }
  co_return ok();
}

constexpr std::size_t kPreviewLines = 11;  // the first one names the columns
constexpr std::size_t kPreviewColumns = 200;
constexpr std::chrono::seconds kMemberPatience{3};

Result<void> confirm(JournalConsole& console, const RecoverOptions& options,
                     const std::string& words) {
  if (options.dry_run) return fail(ErrorCode::kRefused, "this was a dry run: nothing was changed");
  if (options.yes) return ok();
  console.step(fmt::format("Type \"{}\" to continue:", words));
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
        "To keep them, name another copy with --from, or continue after the corruption with "
        "--skip-lost.\n");
  co_return ok();
}

// A new lineage beside a working quorum would split the cluster in two.
Task<Result<void>> check_majority_is_lost(Seams seams, const Inventory& all) {
  JournalUrl url = quorum_url({}, all.folders.home.substr(all.folders.home.rfind('/') + 1));
  for (const Member& member : all.facts.newest.members)
    if (!member.address.empty()) url.hosts.push_back(member.address);
  if (url.hosts.empty()) co_return ok();
  QuorumFindings quorum = co_await survey_quorum(seams, url, kMemberPatience);
  const ReplicaFindings findings = find_replicas(std::move(quorum));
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
  CO_ASSIGN_OR_RETURN(const RepairPlan again,
                      plan_recovery(now, options.choices, seams.random, seams.clock.wall_us()));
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
  CO_ASSIGN_OR_RETURN(
      const RepairPlan plan,
      plan_recovery(all, options.choices, console.seams().random, console.seams().clock.wall_us()));
  if (!plan.needed) {
    console.step(fmt::format("{} needs no recovery: it is whole up to txid {}", folders.home,
                             plan.chain.end.txid.value));
    co_return ok();
  }
  if (plan.founder) CO_TRY(co_await check_majority_is_lost(console.seams(), all));
  const std::vector<std::string> lines = plan_lines(all, plan);
  for (const std::string& line : lines) console.step(line);
  if (!plan.one_of_several && options.choices.epoch_above == Epoch())
    console.note(note_on_epochs(plan));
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
  if (const KindTraits traits = kind_of(url).traits(); !traits.has_files)
    co_return fail(ErrorCode::kInvalidArgument,
                   traits.has_nodes ? "a recovery works on the files of one node: stop the node, "
                                      "and name the journal's directory on it"
                                    : "a recovery works on files, and a store has none: make a new "
                                      "journal from a backup with `varve restore`");
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, url.path));
  if (is_store_directory(names))
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("{0} is a backup or an archive, and a recovery would destroy it: "
                               "`varve backup JOURNAL {0}` repairs a backup from its journal",
                               options.place));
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
