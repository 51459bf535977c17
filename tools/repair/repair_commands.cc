#include "tools/repair/repair_commands.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <fstream>
#include <iostream>

#include "base/path.h"
#include "base/real/host_name.h"
#include "base/result.h"
#include "base/text/wall_time.h"
#include "editlog/format/sealed_text.h"
#include "journal/backup/restore/restore.h"
#include "journal/stored/backup_note.h"
#include "tools/console/file_access.h"
#include "tools/repair/backup.h"
#include "tools/repair/recover.h"
#include "tools/view/epoch_option.h"
#include "tools/view/journal_run.h"
#include "tools/view/remaining_steps.h"

namespace varve {
namespace {

std::string user_at_host() {
  const passwd* user = ::getpwuid(::getuid());
  return (user != nullptr ? user->pw_name : std::to_string(::getuid())) + "@" + host_name();
}

// New files have mode 0600, so the journal's owner could not open those of root.
Result<void> check_not_root_for_another(const std::string& home) {
  struct stat facts {};
  if (::geteuid() != 0) return ok();
  if (::stat((home + "/VERSION").c_str(), &facts) != 0 && ::stat(home.c_str(), &facts) != 0)
    return ok();
  if (facts.st_uid == 0) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("nothing was changed: {0} belongs to user {1}, who could not open files "
                          "that root writes; run the command with sudo -u '#{1}'",
                          home, facts.st_uid));
}

template <typename Options>
struct RepairLine {
  JournalOptions console;
  Options options;
};

// The parser keeps the options alive.
template <typename Options>
RepairLine<Options>& run_when_chosen(CLI::App& command, Command& chosen,
                                     Task<Result<void>> (*work)(JournalConsole&, Options)) {
  const auto line = std::make_shared<RepairLine<Options>>();
  const auto run = [line, work] {
    if constexpr (requires(Options options) { options.by; }) line->options.by = user_at_host();
    bool wrong_usage = false;
    const int status = run_on_console(line->console, [&](JournalConsole& console) {
      kj::Promise<Result<void>> working = work(console, line->options);
      return Task<void>(working.then([&](Result<void>&& done) {
        if (done) return;
        wrong_usage = done.error().code() == ErrorCode::kInvalidArgument;
        console.problem(done.error());
      }));
    });
    return wrong_usage ? kExitUsage : status;
  };
  command.add_flag("--json", line->console.view.json, "print JSON, one object on each line");
  command.final_callback([run, &chosen] { chosen = run; });
  return *line;
}

void add_image_folder(CLI::App& command, std::string& folder, const std::string& description) {
  const auto parse = [&folder](const CLI::results_t& words) {
    const auto url = typed_journal(words.back());
    if (url) folder = url->path;
    return !folder.empty();
  };
  command.add_option("--images", parse, description)->type_name("DIR");
}

void add_recover(CLI::App& app, Command& chosen) {
  CLI::App& command = *app.add_subcommand(
      "recover", "Repair a journal that does not start: show a plan, ask, and keep the originals");
  auto& line = run_when_chosen(command, chosen, recover_journal);
  RecoverOptions& options = line.options;
  options.check_user = check_not_root_for_another;
  options.typed = [] {
    std::string typed;
    std::getline(std::cin, typed);
    return typed;
  };
  command
      .add_option("JOURNAL", options.place,
                  "a journal's directory, file:///DIR, shared:///DIR, or the directory of a "
                  "journal on a stopped node")
      ->required()
      ->type_name("");
  command
      .add_option("--copy-from,--from", options.from,
                  "take what is missing from this copy: a backup, another node's directory, or a "
                  "quorum; may be repeated")
      ->allow_extra_args(false)
      ->type_name("JOURNAL");
  add_image_folder(command, options.images,
                   "the journal's images, if they are not in \"images\" inside or beside it");
  CLI::Option* dry_run =
      command.add_flag("--dry-run", options.dry_run,
                       "only show the plan; exit status 1 when there is something to do");
  command.add_flag("--yes", options.yes, "carry out the plan without a question")
      ->excludes(dry_run);
  command.add_flag("--skip-lost", options.choices.skip_lost,
                   "keep the transactions after lost ones, although they may depend on them");
  add_epoch_above(command, options.choices.epoch_above);
  CLI::Option* reset =
      command.add_flag("--new-lineage", options.choices.new_lineage,
                       "a majority of the nodes is lost for good: make this copy the only member");
  command
      .add_option("--address", options.choices.address,
                  "the node's address in the new lineage, if it changes")
      ->check([](const std::string& word) {
        const auto url = parse_journal_url("quorum://" + word + "/name");
        return std::string(url && url->hosts.front() == word ? "" : "expected HOST:PORT");
      })
      ->needs(reset)
      ->type_name("HOST:PORT");
  command.add_flag_callback(
      "--secrets", [&line] { line.console.view.secrets = Secrets::kShow; },
      "print keys, passwords and tokens of dropped transactions too");
  add_tls_options(command, line.console);
}

// Not through Disk, whose files only their owner can read.
Result<void> publish_metrics(const std::string& path, const std::string& text) {
  const std::string draft = path + ".tmp";
  std::ofstream file(draft);
  file << text;
  file.close();
  // Another user's file cannot keep its owner. New values matter more.
  static_cast<void>(copy_file_access(path, draft));
  if (file && std::rename(draft.c_str(), path.c_str()) == 0) return ok();
  return fail(ErrorCode::kIo, fmt::format("writing the metrics to {}: {}", path,
                                          std::generic_category().message(errno)));
}

void add_backup(CLI::App& app, Command& chosen) {
  CLI::App& command = *app.add_subcommand(
      "backup",
      "Copy the log and the newest image of a running journal; run it again to add what is new");
  auto& line = run_when_chosen(command, chosen, back_up_journal);
  command
      .add_option("JOURNAL", line.options.place,
                  "a journal's directory, or the address of a journal of any kind")
      ->required()
      ->type_name("");
  CLI::Option* directory = command
                               .add_option("DIR", line.options.directory,
                                           "a new or empty directory, a location in a store "
                                           "(zk://, s3://, hdfs://), or an earlier backup")
                               ->required()
                               ->type_name("");
  add_image_folder(command, line.options.images,
                   "the journal's images, if they are not on its nodes or in \"images\" beside it");
  BackupOptions& options = line.options;
  options.host = host_name();
  CLI::Option* follow = command.add_flag(
      "--follow", options.follow,
      "do not end: add what is new in each interval, and try again after failures");
  command
      .add_option_function<unsigned>(
          "--interval",
          [&options](unsigned seconds) { options.interval = std::chrono::seconds(seconds); },
          "the time between two rounds of --follow; default: 1m")
      ->check(CLI::Range(1, 86'400))
      ->needs(follow)
      ->type_name("SECONDS");
  CLI::Option* images_kept =
      command
          .add_option_function<unsigned>(
              "--images-kept", [&options](unsigned count) { options.images_kept = count; },
              "keep at least this many images, and the log after the oldest; the backup stores "
              "this rule; default with --follow or --history: 24")
          ->check(CLI::Range(1, 10'000))
          ->type_name("N");
  CLI::Option* history =
      command
          .add_option_function<std::uint32_t>(
              "--history",
              [&options](std::uint32_t seconds) {
                options.history = std::chrono::seconds(seconds);
              },
              "keep all that a restore of any moment of this time needs; the backup stores this "
              "rule; default with --follow or --images-kept: 7d")
          ->check(CLI::Range(std::int64_t{0}, kBackupHistoryMax.count()))
          ->type_name("SECONDS");
  command
      .add_option_function<std::string>(
          "--metrics",
          [&options](const std::string& path) {
            options.metrics = std::bind_front(publish_metrics, path);
          },
          "keep the backup's age in this file, in the text format of Prometheus")
      ->needs(follow)
      ->type_name("FILE");
  CLI::Option* forget =
      command
          .add_flag("--forget", options.forget,
                    "copy nothing: tell the journal that the continuous backup in DIR is retired "
                    "or lost, so that no purge waits for it, and it may begin anew")
          ->excludes(follow, images_kept, history);
  const auto verify = [&options, directory] {
    options.verify = true;
    directory->required(false);
  };
  command
      .add_flag_callback("--verify", verify,
                         "copy nothing: rehearse a restore of DIR, and print the spans of time "
                         "that it can reach; JOURNAL may be left out")
      ->excludes(follow, images_kept, history, forget);
  add_tls_options(command, line.console);
}

Task<Result<void>> restore_with_scratch(JournalConsole& console, RestoreOptions options) {
  std::string scratch;
  options.scratch = [&]() -> Result<std::string> {
    ASSIGN_OR_RETURN(scratch, make_temporary_directory("varve-restore"));
    return scratch;
  };
  const Result<void> done = co_await restore_journal(console, options);
  PathError ignored;
  if (!scratch.empty()) boost::filesystem::remove_all(scratch, ignored);
  if (done) print_steps_after_restore(console, options.place, options.images);
  co_return done;
}

void add_restore(CLI::App& app, Command& chosen) {
  CLI::App& command =
      *app.add_subcommand("restore", "Make a journal of a new namespace from a backup");
  auto& line = run_when_chosen(command, chosen, restore_with_scratch);
  RestoreOptions& options = line.options;
  command
      .add_option("DIR", options.backup,
                  "the backup: a directory, or a location in a store; or the archive of a journal")
      ->required()
      ->type_name("");
  command
      .add_option("JOURNAL", options.place,
                  "the new journal: a new or empty directory, or an address of any kind")
      ->required()
      ->type_name("");
  add_image_folder(command, options.images,
                   "where the new journal's image goes, instead of \"images\" beside it");
  const auto parse_to = [&options](const CLI::results_t& words) {
    const auto txid = parse_decimal<std::uint64_t>(words.back());
    if (txid) options.to = TxId{*txid};
    const auto wall_us = parse_wall_time(words.back());
    if (!txid && wall_us >= 0) options.to_wall_us = static_cast<std::uint64_t>(*wall_us);
    return options.to || options.to_wall_us;
  };
  command
      .add_option("--to", parse_to,
                  "end with the last frame that has no txid above this one, or with the state at a "
                  "time such as 2026-03-01T08:00:30 (UTC)")
      ->type_name("TXID|TIME");
  add_epoch_above(command, options.epoch_above);
  command.add_option("--archived", options.archived, "which journal, if the archive has several")
      ->type_name("ID");
  add_tls_options(command, line.console);
}

}  // namespace

void add_repair_commands(CLI::App& app, Command& chosen) {
  add_recover(app, chosen);
  add_backup(app, chosen);
  add_restore(app, chosen);
}

}  // namespace varve
