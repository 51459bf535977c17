#include <fmt/format.h>

#include <functional>
#include <iostream>
#include <memory>

#include "base/real/host_name.h"
#include "base/task.h"
#include "journal/admin/member_change.h"
#include "journal/journal_url.h"
#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"
#include "tools/admin/close_command.h"
#include "tools/admin/commands.h"
#include "tools/admin/election_timeout_option.h"
#include "tools/view/journal_console.h"
#include "tools/view/journal_run.h"
#include "tools/view/time_range.h"
#include "tools/view/view_command.h"
#include "varve/store_check.h"

namespace varve {
namespace {

void check_and_print(JournalConsole& console, const StoreAddress& address) {
  console.step("checking " + to_string(address));
  for (const StoreCheck& check : check_store(to_string(address))) {
    if (check.result)
      console.step("ok: " + check.rule);
    else if (check.result.error().code() == ErrorCode::kRefused)
      console.problem(check.result.error().within(fmt::format("not true: \"{}\"", check.rule)));
    else
      console.problem(check.result.error());
  }
}

// `varve journal check`: tests whether a store keeps the rules that a journal needs.
Task<void> journal_check(JournalConsole& console) {
  const auto address = parse_archived_store_address(console.asked().journal);
  if (!address) {
    const Result<JournalUrl> journal = parse_journal_url(console.asked().journal);
    if (journal && (kind_of(*journal).traits().has_nodes || kind_of(*journal).traits().has_files))
      console.problem("this command tests a store; `varve doctor` checks this kind of journal");
    else
      console.problem(address.error());
    co_return;
  }
  check_and_print(console, address->store);
  if (const auto& archive = address->archive) check_and_print(console, *archive);
}

using JournalWork = std::function<Task<void>(JournalConsole&)>;
using SharedOptions = std::shared_ptr<JournalOptions>;

Result<JournalUrl> read_address(const JournalOptions& options) {
  switch (options.meant) {
    case JournalsMeant::kOfManyMachines:
      return typed_journal_of_many(options.journal);
    case JournalsMeant::kOfNodes:
      return typed_quorum(options.journal);
    default:
      return typed_journal(options.journal);
  }
}

int run_journal(const JournalOptions& options, const JournalWork& work) {
  const auto address = read_address(options);
  if (!address) return complain_of_usage(address.error().text());
  if (!options.source.empty())
    if (const auto source = typed_journal(options.source); !source)
      return complain_of_usage(source.error().text());
  if (is_reversed(options.view))
    return complain_of_usage("--from is above --to; name the lower txid first");
  return run_on_console(options, work);
}

CLI::App* add_command(CLI::App& group, const std::string& name, const std::string& description,
                      const SharedOptions& options, const JournalWork& work, Command& chosen) {
  CLI::App* command = group.add_subcommand(name, description);
  command
      ->add_option("JOURNAL", options->journal,
                   "the journal's address: quorum://HOST:PORT,.../NAME, shared:///DIRECTORY, or "
                   "one in a store (zk://, s3://, hdfs://)")
      ->required()
      ->type_name("");
  command->add_flag("--json", options->view.json, "print JSON, one object on each line");
  add_tls_options(*command, *options);
  command->final_callback([options, work, &chosen] {
    chosen = [options, work] { return run_journal(*options, work); };
  });
  return command;
}

// Says what is wrong with the word; empty: the word is good.
using WordCheck = std::string (*)(const std::string& word);

std::string check_node(const std::string& word) {
  const auto address = check_node_address(word);
  return address ? "" : address.error().text();
}

std::string check_directory(const std::string& word) {
  const auto url = typed_journal(word);
  return url && kind_of(*url).traits().own_directory ? "" : "\"" + word + "\" is not a directory";
}

// An argument behind the journal's address.
void add_word(CLI::App& command, const SharedOptions& options, const std::string& name,
              const std::string& description, WordCheck check) {
  const auto take = [options, name, check](const CLI::results_t& words) {
    if (const std::string wrong = check(words.back()); !wrong.empty())
      throw CLI::ValidationError(name, wrong);
    options->words.push_back(words.back());
    return true;
  };
  command.add_option(name, take, description)->required()->type_name("");
}

void add_format(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<JournalOptions>();
  CLI::App* command =
      add_command(group, "format",
                  "Make a new journal at an address that holds none; after a failure run it again",
                  options, journal_format, chosen);
  command
      ->add_option("--move-from,--from", options->source,
                   "move this journal, with its newest image, to the address JOURNAL: to another "
                   "kind of journal, or to another store")
      ->type_name("JOURNAL");
  command
      ->add_option("--images", options->images,
                   "with --move-from: the directory of the journal's images, if they are not in "
                   "the journal or in \"images\" beside it")
      ->type_name("DIR");
  add_election_timeout_option(*command, options->lease)->excludes("--from");
  command
      ->add_option("--timeout", options->timeout_s,
                   "wait this long for nodes that are still starting; default: do not wait")
      ->type_name("SECONDS")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{86400}).description(""))
      ->excludes("--from");
}

Task<void> close_and_report(JournalConsole& console, CloseOptions options) {
  options.journal = console.asked().journal;
  options.host = host_name();
  options.typed = [&console] {
    console.expect_silence();
    std::string typed;
    std::getline(std::cin, typed);
    return typed;
  };
  const Result<void> done = co_await close_as_asked(console, options);
  if (!done) console.problem(done.error());
}

// A closing cannot be undone, and after a restore the profile names the new journal. So the
// argument is not called JOURNAL, which would get its default from a profile or a variable.
void add_close(CLI::App& group, Command& chosen) {
  const auto options = std::make_shared<JournalOptions>();
  const auto asked = std::make_shared<CloseOptions>();
  CLI::App* command = group.add_subcommand(
      "close", "End a journal for good: it takes no more writes, and can still be read");
  command->add_option("ADDRESS", options->journal, "of the journal, of any kind; it has no default")
      ->required()
      ->type_name("");
  command->add_flag("--remove", asked->remove,
                    "also remove its files, after a plan and a question");
  CLI::Option* dry_run =
      command->add_flag("--dry-run", asked->dry_run,
                        "only show the plan; exit status 1 when there is something to do");
  command->add_flag("--yes", asked->yes, "carry out the plan without a question")
      ->excludes(dry_run);
  command->add_flag("--json", options->view.json, "print JSON, one object on each line");
  add_tls_options(*command, *options);
  command->add_option("--profile")
      ->description("take only the TLS files from this file; default: $VARVE_PROFILE")
      ->type_name("FILE");
  command->footer(
      "Exit status: 0 all is done; 1 something is left, and the error names it; 2 wrong usage.");
  const auto work = [asked](JournalConsole& console) { return close_and_report(console, *asked); };
  command->final_callback([options, work, &chosen] {
    chosen = [options, work] { return run_journal(*options, work); };
  });
}

SharedOptions options_for(JournalsMeant meant) {
  auto options = std::make_shared<JournalOptions>();
  options->meant = meant;
  return options;
}

void add_follow(CLI::App& group, Command& chosen) {
  const auto options = options_for(JournalsMeant::kOfManyMachines);
  CLI::App* command =
      add_command(group, "follow", "Print transactions as they are committed, like log cat",
                  options, journal_follow, chosen);
  add_range_options(*command, options->view);
  CLI::Option* from = command->get_option("--from");
  from->description("begin with this txid, or at this time; default: the next transaction");
  command->parse_complete_callback([options, from] {
    if (*from && !options->view.from_wall_us) options->from = options->view.from;
  });
  command->add_flag_callback(
      "--secrets", [options] { options->view.secrets = Secrets::kShow; },
      "print keys, passwords and tokens too");
}

void add_timeout(CLI::App& command, const SharedOptions& options) {
  command
      .add_option("--timeout", options->timeout_s,
                  "wait at most this long for the new member to become a voter; it continues "
                  "without the command; default: wait while the member makes progress")
      ->type_name("SECONDS")
      ->check(CLI::PositiveNumber);
}

void add_members(CLI::App& group, Command& chosen) {
  auto options = options_for(JournalsMeant::kOfNodes);
  CLI::App* add =
      add_command(group, "add", "Make a node a member: it catches up, then becomes a voter",
                  options, journal_add, chosen);
  add_word(*add, options, "NODE", "HOST:PORT of a journal node that holds no journal of this name",
           check_node);
  add_timeout(*add, options);
  options = options_for(JournalsMeant::kOfNodes);
  CLI::App* remove =
      add_command(group, "remove", "Remove a member", options, journal_remove, chosen);
  add_word(*remove, options, "NODE", "HOST:PORT of the member", check_node);
  remove->add_flag("--force", options->force,
                   "remove it even when no majority of live members is left");
  options = options_for(JournalsMeant::kOfNodes);
  CLI::App* replace = add_command(group, "replace", "Replace a member by a new node", options,
                                  journal_replace, chosen);
  add_word(*replace, options, "OLD", "HOST:PORT of the member", check_node);
  add_word(*replace, options, "NEW",
           "HOST:PORT of a journal node that holds no journal of this name", check_node);
  add_timeout(*replace, options);
}

}  // namespace

void add_journal_commands(CLI::App& app, Command& chosen) {
  CLI::App* group = app.add_subcommand(
      "journal",
      "Manage journals on nodes, in stores and in shared directories: make, watch, "
      "copy, move, fence, close, change members");
  group->require_subcommand(1);
  add_format(*group, chosen);
  add_command(
      *group, "status",
      "Show the state of each node; exit status 1 when the journal could not serve a writer",
      options_for(JournalsMeant::kOfManyMachines), journal_status, chosen);
  add_follow(*group, chosen);
  const auto options = std::make_shared<JournalOptions>();
  CLI::App* fetch = add_command(
      *group, "fetch", "Copy a journal into a directory for `varve log`; run it again to continue",
      options, journal_fetch, chosen);
  add_word(*fetch, options, "DIR", "a new or empty directory, or an earlier copy", check_directory);
  const SharedOptions fence = options_for(JournalsMeant::kOfManyMachines);
  add_command(*group, "fence", "Take a new epoch, so that no older writer can continue", fence,
              journal_fence, chosen)
      ->add_flag("--commit", fence->commit,
                 "also commit the end of the log, so that backups and viewers get all of it");
  add_close(*group, chosen);
  add_members(*group, chosen);
  add_command(*group, "check", "Test whether a store is safe for a journal, with 8 racing clients",
              std::make_shared<JournalOptions>(), journal_check, chosen)
      ->get_option("JOURNAL")
      ->description("a zk://, s3:// or hdfs:// address, or /DIRECTORY");
}

}  // namespace varve
