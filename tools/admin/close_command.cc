#include "tools/admin/close_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "base/result.h"
#include "base/uuid.h"
#include "journal/backup/backup_completion.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/backup/move/journal_removal.h"

namespace varve {
namespace {

// Of the operator's command, in one run.
class CloseRun {
 public:
  using State = JournalEnding::State;

  CloseRun(JournalConsole& console, CloseOptions options, JournalUrl url)
      : console_(console), options_(std::move(options)), url_(std::move(url)) {
    // The closing record needs little space, and a journal that ends may have filled its disk.
    transfer_.log = {.segment_bytes = 1U << 20, .disk_reserve_bytes = 0};
    transfer_.writer_name = "varve journal close";
    transfer_.host = options_.host;
  }

  Task<Result<void>> run() {
    const Result<JournalEnding> before = co_await look_at_ending(console_.seams(), url_, transfer_);
    if (!before) co_return fail(before.error().within("nothing was changed"));
    url_.namespace_id = before->namespace_id;  // each later step keeps to this journal (R125)
    if (options_.remove) co_return co_await close_and_remove(*before);
    if (options_.dry_run) {
      print_state(*before);
      co_await print_backups(*before);
      co_return is_ended(*before) && before->unreached().empty() ? ok() : dry_run();
    }
    CO_ASSIGN_OR_RETURN(const JournalEnding ending, co_await close(*before));
    CO_TRY(co_await complete(ending));
    const std::vector<std::string> unreached = ending.unreached();
    if (unreached.empty()) co_return ok();
    co_return fail(ErrorCode::kIo,
                   fmt::format("not reached: {}; such a node takes the journal for open, and its "
                               "alerts may fire: run the command again when it is back",
                               fmt::join(unreached, "; ")));
  }

 private:
  static bool is_ended(const JournalEnding& ending) {
    return ending.state == State::kClosed || ending.state == State::kRemoving;
  }
  static Result<void> dry_run() {
    return fail(ErrorCode::kRefused, "this was a dry run: nothing was changed");
  }
  void print(std::string_view kind, const std::string& text) {
    console_.step(fmt::format("{:<8} {}", kind, text));
  }

  void print_state(const JournalEnding& ending) {
    if (ending.state == State::kRemoving) {
      print("journal", options_.journal + ": it is closed, and an earlier run began to remove it");
      return;
    }
    print("journal", fmt::format("{}: namespace {}, up to txid {}", options_.journal,
                                 to_hex(ending.namespace_id), ending.last.value));
    if (!ending.moved.empty())
      print("moved", fmt::format("it has moved {}; an unfinished move still needs this location",
                                 ending.moved));
    else if (is_ended(ending))
      print("closed", "it takes no more writes");
    else if (ending.state == State::kClosing)
      print("close", "its log ends with a closing record, whose commit this run confirms");
    else
      print("close", "it is still open: its leader is fenced, and it takes no more writes");
  }

  Task<Result<JournalEnding>> close(JournalEnding before) {
    CO_ASSIGN_OR_RETURN(const JournalEnding ending,
                        co_await close_journal(console_.seams(), url_, transfer_, console_));
    if (ending.state == State::kOpen)
      co_return fail(ErrorCode::kIo,
                     "no node that has the closing record answers now: run the "
                     "command again");
    if (ending.state == State::kRemoving)
      console_.step(options_.journal + " is closed, and its log is removed");
    else if (!ending.moved.empty())
      console_.step(fmt::format("{} is closed: it has moved {}", options_.journal, ending.moved));
    else
      console_.step(
          fmt::format("{} {}: it ends at txid {}, and takes no more writes", options_.journal,
                      is_ended(before) ? "was closed before" : "is closed", ending.last.value));
    co_return ending;
  }

  // The backups of a journal that has moved belong to its new location.
  Task<void> print_backups(JournalEnding ending) {
    if (!ending.moved.empty()) co_return;
    const Result<BackupEntries> backups = co_await list_backups(console_.seams(), url_, ending);
    // This is only the plan. complete() reads the list again, and fails without it.
    if (!backups) co_return print("unknown", backups.error().text());
    for (const BackupEntry& backup : *backups)
      print("complete", fmt::format("{}, which has txid {}", title_of(backup), backup.txid.value));
  }

  // Fails while a backup lacks a transaction (R133).
  Task<Result<void>> complete(JournalEnding ending) {
    if (!ending.moved.empty()) co_return ok();
    CO_ASSIGN_OR_RETURN(
        const BackupEntries backups,
        co_await complete_backups(console_.seams(), url_, ending, options_.host, console_));
    std::vector<std::string> lacks;
    for (const BackupEntry& backup : backups) {
      if (backup.txid >= ending.last)
        console_.step(title_of(backup) + " is complete");
      else if (backup.target.empty())
        lacks.push_back(fmt::format(
            "the entry \"{0}\" in its list of backups is corrupt: complete that backup with `varve "
            "backup {1} TARGET`, and drop the entry with `varve backup --forget {1} {0}`",
            backup.key, options_.journal));
      else
        lacks.push_back(fmt::format(
            "{0} lacks txids {1} to {2}: run `varve backup {3} {4}` where that target is, or drop "
            "the backup with `varve backup --forget {3} {4}`",
            title_of(backup), backup.txid.next().value, ending.last.value, options_.journal,
            target_of(backup)));
    }
    if (lacks.empty()) co_return ok();
    co_return fail(ErrorCode::kRefused,
                   fmt::format("the journal is closed, but {}; then run this command again",
                               fmt::join(lacks, "; ")));
  }

  Result<void> confirm() {
    if (options_.dry_run) return dry_run();
    if (options_.yes) return ok();
    console_.step("Type \"remove\" to continue:");
    if (options_.typed() == "remove") return ok();
    return fail(ErrorCode::kRefused, "nothing was changed: type \"remove\", or use --yes");
  }

  Task<Result<void>> close_and_remove(JournalEnding before) {
    const Seams seams = console_.seams();
    CO_ASSIGN_OR_RETURN(const RemovalPlan plan, co_await plan_removal(seams, url_, before));
    print_state(before);
    co_await print_backups(before);
    for (const std::string& line : plan.removed) print("remove", line);
    for (const std::string& line : plan.kept) print("keep", line);
    print("keep", "the image directories of the replicas, and all backups");
    if (plan.removed.empty()) {
      console_.step("nothing is left to remove");
      co_return ok();
    }
    CO_TRY(confirm());
    // The operator may have taken long to answer.
    CO_ASSIGN_OR_RETURN(const JournalEnding now, co_await look_at_ending(seams, url_, transfer_));
    if (now.namespace_id != before.namespace_id)
      co_return fail(ErrorCode::kRefused,
                     "nothing was changed: the plan was for another journal at this address");
    CO_ASSIGN_OR_RETURN(const JournalEnding ending, co_await close(now));
    const Result<void> completed = co_await complete(ending);
    if (!completed) co_return fail(completed.error().within("nothing was removed"));
    CO_ASSIGN_OR_RETURN(const std::vector<std::string> left,
                        co_await remove_journal(seams, url_, ending, console_));
    if (!left.empty())
      co_return fail(ErrorCode::kIo,
                     fmt::format("not removed: {}; run the command again, or stop such a node and "
                                 "delete the folder \"{}\" in its directory",
                                 fmt::join(left, "; "), url_.name));
    console_.step(options_.journal + " is removed");
    co_return ok();
  }

  JournalConsole& console_;
  const CloseOptions options_;
  JournalUrl url_;
  TransferOptions transfer_;
};

}  // namespace

Task<Result<void>> close_as_asked(JournalConsole& console, CloseOptions options) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, typed_journal(options.journal));
  CloseRun run(console, std::move(options), std::move(url));
  co_return co_await run.run();
}

}  // namespace varve
