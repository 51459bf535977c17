#include "tools/admin/ha_command.h"

#include <fmt/format.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tools/admin/lease_option.h"
#include "tools/admin/replica_commands.h"
#include "tools/admin/safe_to_stop.h"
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
  std::uint64_t time_s = 30;  // wait-active: at most; pause: for so long
  std::chrono::milliseconds lease{0};  // set
  std::vector<std::string> names;      // safe-to-stop
};

using SharedHaOptions = std::shared_ptr<HaOptions>;
using HaWork = Task<void> (*)(Viewer&, const HaOptions&);

Result<JournalUrl> journal_with_replicas(const std::string& text) {
  ASSIGN_OR_RETURN(JournalUrl url, parse_journal_url(text));
  if (kind_of(url).traits().own_directory)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} belongs to one process, so it has no standbys; this command is for "
                            "quorum://HOST:PORT,.../NAME",
                            text));
  if (!replicas_meet_at(url))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the replicas of {} do not know each other, because your own program "
                            "elects there; `varve journal status {}` shows the newest writer. If "
                            "their address ends with ?elect=yes, add that here too",
                            text, text));
  return url;
}

CLI::App* add_ha_command(CLI::App& group, const std::string& name, const std::string& description,
                         const SharedHaOptions& options, HaWork work, Command& chosen) {
  CLI::App* command = group.add_subcommand(name, description);
  const auto take = [options](const CLI::results_t& words) {
    auto url = journal_with_replicas(words.back());
    if (!url) throw CLI::ValidationError("JOURNAL", url.error().text());
    options->journal = std::move(*url);
    return true;
  };
  command
      ->add_option("JOURNAL", take,
                   "the journal's address: quorum://HOST:PORT,.../NAME, that of a store, or "
                   "shared:///DIR?elect=yes")
      ->required()
      ->type_name("");
  add_tls_options(*command, options->common);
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
      [](Viewer& console, const HaOptions& asked) { return ha_status(console, asked.journal); },
      chosen);
  command->add_flag("--json", options->common.view.json, "print one JSON object");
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
      group, "set", "Change the journal's lease while it runs", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_set_lease(console, asked.journal, asked.lease);
      },
      chosen);
  add_lease_option(*command, options->lease)->required();
}

void add_ha_finalize_upgrade(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  add_ha_command(
      group, "finalize-upgrade",
      "After all programs were updated: let the log use what the new version brings", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_finalize_upgrade(console, asked.journal);
      },
      chosen);
}

void add_ha_wait_active(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  CLI::App* command = add_ha_command(
      group, "wait-active", "Wait until a replica leads, and print its name and address", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_wait_active(console, asked.journal, std::chrono::seconds(asked.time_s),
                              asked.replica);
      },
      chosen);
  add_time(*command, "--timeout", *options, "wait at most this long: 30s, 5m or 1h; default: 30s");
  command->add_option("--not", options->replica, "wait until another replica than this one leads")
      ->type_name("NAME");
  command->add_flag("--json", options->common.view.json, "print one JSON object");
}

void add_ha_safe_to_stop(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<HaOptions>();
  options->time_s = 3;
  CLI::App* command = add_ha_command(
      group, "safe-to-stop", "Say whether the journal goes on without a replica or a node", options,
      [](Viewer& console, const HaOptions& asked) {
        return ha_safe_to_stop(console, asked.journal, asked.names,
                               std::chrono::seconds(asked.time_s));
      },
      chosen);
  command->add_option("NAME", options->names, "replicas, nodes or hosts that shall stop together")
      ->required();
  add_time(*command, "--timeout", *options, "wait at most this long until it is safe; default: 3s");
  command->add_flag("--json", options->common.view.json, "print one JSON object");
  command->footer(
      "Exit status: 0 the journal goes on; 1 it would not, or nobody knows; 2 wrong usage.");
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
}

}  // namespace varve
