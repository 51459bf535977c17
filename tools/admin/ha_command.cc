#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/path.h"
#include "base/result.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/admin/commands.h"
#include "tools/admin/election_timeout_option.h"
#include "tools/admin/safe_to_stop.h"
#include "tools/admin/skip_command.h"
#include "tools/view/journal_run.h"

namespace varve {

namespace {

constexpr char kHaFooter[] = R"(
Exit status: 0 a replica leads (transfer: the named one; others: it is done); 1 it does
not, no majority of the journal nodes answers, or the time is over; 2 wrong usage.)";

struct HaOptions {
  JournalOptions common;
  JournalUrl journal;
  std::string replica;  // transfer: the one that shall lead; wait-active: the one that shall not
  std::uint64_t time_s = 30;           // wait-active: at most; pause: for so long
  std::chrono::milliseconds lease{0};  // set
  std::vector<std::string> names;      // safe-to-stop
  bool force = false;                  // finalize-upgrade, skip
  std::vector<std::uint64_t> txids;    // skip
  std::string images;
  bool yes = false;
  bool metrics = false;  // status
};

using SharedHaOptions = std::shared_ptr<HaOptions>;
using HaWork = Task<void> (*)(Viewer&, const HaOptions&);

// The journals that a command takes.
struct JournalRule {
  Result<JournalUrl> (*parse)(const std::string&);
  const char* description;
};

Result<JournalUrl> journal_with_elections(const std::string& text) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(text));
  if (kind_of(url).traits().own_directory)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} belongs to one process, so it has no standbys and no elections; "
                            "`varve ha status` shows that process, and `varve journal format "
                            "--from` moves the journal to a kind that has standbys",
                            text));
  if (!replicas_meet_at(url))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the replicas of {} do not know each other, because your own program "
                            "elects there, so let that program do this; `varve ha status` shows "
                            "them. If their address ends with ?elect=yes, add that here too",
                            text));
  return url;
}

// The leader must know all other replicas. On file:// there are none.
Result<JournalUrl> journal_with_known_replicas(const std::string& text) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(text));
  if (kind_of(url).traits().own_directory) return url;
  return journal_with_elections(text);
}

Result<JournalUrl> any_journal(const std::string& text) {
  return parse_journal_url(text);
}

constexpr JournalRule kAnyJournal{any_journal, "the journal's address, of any kind"};
constexpr JournalRule kWithKnownReplicas{
    journal_with_known_replicas, "the journal's address, of any kind; shared: needs ?elect=yes"};
constexpr JournalRule kWithElections{journal_with_elections,
                                     "the journal's address: quorum://HOST:PORT,.../NAME, that of "
                                     "a store, or shared:///DIR?elect=yes"};

void add_journal(CLI::App& command, const SharedHaOptions& options, const JournalRule& rule) {
  const auto take = [options, parse = rule.parse](const CLI::results_t& words) {
    auto url = parse(words.back());
    if (!url) throw CLI::ValidationError("JOURNAL", url.error().text());
    options->journal = std::move(*url);
    return true;
  };
  command.add_option("JOURNAL", take, rule.description)->required()->type_name("");
  add_tls_options(command, options->common);
}

CLI::App* add_ha_command(CLI::App& group, const std::string& name, const std::string& description,
                         const SharedHaOptions& options, HaWork work, Command& chosen,
                         const JournalRule& rule = kWithElections) {
  CLI::App* command = group.add_subcommand(name, description);
  add_journal(*command, options, rule);
  command->final_callback([options, work, &chosen] {
    chosen = [options, work] {
      return run_on_console(options->common,
                            [&](JournalConsole& console) { return work(console, *options); });
    };
  });
  return command;
}

void add_ha_status(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "status", "Show all replicas, who leads, and who can take over", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_status(console, asked.journal, asked.metrics);
      },
      chosen, kAnyJournal);
  CLI::Option* json =
      command->add_flag("--json", options->common.view.json, "print one JSON object");
  command
      ->add_flag("--metrics", options->metrics,
                 "print for Prometheus whether a writer lives, and how its checkpoints, backup and "
                 "archive are")
      ->excludes(json);
}

void add_ha_transfer(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "transfer", "Let another replica lead: the active one first commits what it has taken",
      options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_transfer(console, asked.journal, asked.replica);
      },
      chosen);
  command->add_option("--to", options->replica, "name of the replica that shall lead")
      ->required()
      ->type_name("NAME");
  command->add_flag("--json", options->common.view.json, "print one JSON object");
}

// Up to a day.
void add_time(CLI::App& command, const char* name, HaOptions& options, const char* description) {
  command.add_option(name, options.time_s, description)
      ->type_name("SECONDS")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{86400}).description(""));
}

void add_ha_pause(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  options->time_s = 3600;
  CLI::App* command = add_ha_command(
      group, "pause", "Let no replica take over by itself for a while, as for work on the network",
      options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_pause(console, asked.journal, std::chrono::seconds(asked.time_s));
      },
      chosen);
  add_time(*command, "--for", *options, "for so long: 30s, 5m or 1h; default: 1h");
}

void add_ha_resume(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  add_ha_command(
      group, "resume", "End a pause: the replicas take over by themselves again", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_pause(console, asked.journal, std::chrono::seconds(0));
      },
      chosen);
}

void add_ha_set(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "set", "Change the journal's election timeout while it runs", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_set_lease(console, asked.journal, asked.lease);
      },
      chosen);
  add_election_timeout_option(*command, options->lease)->required();
}

void add_ha_finalize_upgrade(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "finalize-upgrade",
      "After all programs were updated: let the log use what the new version brings", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_finalize_upgrade(console, asked.journal, asked.force);
      },
      chosen, kWithKnownReplicas);
  command->add_flag(
      "--force", options->force,
      "finalize your program also when replicas or nodes are unreachable; an old one cannot "
      "come back");
}

void add_ha_checkpoint(CLI::App& group, Command& chosen) {
  add_ha_command(
      group, "checkpoint", "Make an image of the state now, and wait until the journal has it",
      std::make_shared<HaOptions>(),
      [](Viewer& console, const HaOptions& asked) { return ha_checkpoint(console, asked.journal); },
      chosen, kAnyJournal);
}

Task<void> skip_as_asked(JournalConsole& console, const HaOptions& asked) {
  SkipOptions options{.images = asked.images, .force = asked.force};
  for (const std::uint64_t txid : asked.txids) options.txids.insert(TxId{txid});
  if (!asked.yes)
    options.typed = [&console] {
      console.expect_silence();
      std::string typed;
      std::getline(std::cin, typed);
      return typed;
    };
  std::string scratch;
  if (!options.images.empty()) {
    options.images = absolute_path(options.images).value_or(options.images).string();
  } else if (kind_of(asked.journal).traits().own_directory) {
    options.images = images_beside(asked.journal.path);
  } else {
    const Result<std::string> made = make_temporary_directory("varve-skip");
    if (!made) co_return console.problem(made.error());
    options.images = scratch = *made;
  }
  const Result<void> done = co_await ha_skip(console, asked.journal, std::move(options));
  if (!done) console.problem(done.error());
  PathError ignored;
  if (!scratch.empty()) boost::filesystem::remove_all(scratch, ignored);
}

// It needs no replicas, so it takes each kind of journal.
void add_ha_skip(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = group.add_subcommand(
      "skip", "Let all replicas pass over transactions at which apply() fails");
  add_journal(*command, options, {typed_journal, kAnyJournal.description});
  command->add_option("TXID", options->txids, "the transactions; their effects are lost")
      ->required()
      ->type_name("")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{INT64_MAX}).description(""));
  command->add_flag("--yes", options->yes, "skip them without a question");
  command->add_flag("--force", options->force,
                    "also when the log or an unreachable replica shows that one was applied");
  command
      ->add_option("--images", options->images,
                   "the images of a file:// journal, if they are not in \"images\" beside it")
      ->type_name("DIR");
  command->footer("Exit status: 0 they are skipped; 1 nothing was skipped; 2 wrong usage.");
  command->final_callback([options, &chosen] {
    chosen = [options] {
      return run_on_console(options->common, [&](JournalConsole& console) {
        return skip_as_asked(console, *options);
      });
    };
  });
}

void add_ha_wait_active(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "wait-active", "Wait until a replica leads, and print its name and address", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_wait_active(console, asked.journal, std::chrono::seconds(asked.time_s),
                              asked.replica);
      },
      chosen, kAnyJournal);
  add_time(*command, "--timeout", *options, "wait at most this long: 30s, 5m or 1h; default: 30s");
  command->add_option("--not", options->replica, "wait until another replica than this one leads")
      ->type_name("NAME");
  command->add_flag("--json", options->common.view.json, "print one JSON object");
}

void add_ha_safe_to_stop(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  options->time_s = 3;
  CLI::App* command = add_ha_command(
      group, "safe-to-stop", "Say whether the journal continues without a replica or a node",
      options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_safe_to_stop(console, asked.journal, asked.names,
                               std::chrono::seconds(asked.time_s));
      },
      chosen, kAnyJournal);
  command->add_option("NAME", options->names, "replicas, nodes or hosts that shall stop together")
      ->required();
  add_time(*command, "--timeout", *options, "wait at most this long until it is safe; default: 3s");
  command->add_flag("--json", options->common.view.json, "print one JSON object");
  command->footer(
      "Exit status: 0 the journal continues; 1 it would not, or nobody knows; 2 wrong usage.");
}

}  // namespace

void add_ha_commands(CLI::App& app, Command& chosen) {
  CLI::App* group = app.add_subcommand(
      "ha", "Replicas of one program: see which one leads, and let another one lead");
  group->require_subcommand(1);
  group->footer(kHaFooter + 1);  // first, because the commands inherit it
  add_ha_status(*group, chosen);
  add_ha_transfer(*group, chosen);
  add_ha_pause(*group, chosen);
  add_ha_resume(*group, chosen);
  add_ha_set(*group, chosen);
  add_ha_wait_active(*group, chosen);
  add_ha_safe_to_stop(*group, chosen);
  add_ha_finalize_upgrade(*group, chosen);
  add_ha_checkpoint(*group, chosen);
  add_ha_skip(*group, chosen);
}

}  // namespace varve
