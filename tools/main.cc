// The `varve` tool: commands for logs, images and journals, the demo, and the benchmarks.
// Exit status: 0 success, 1 a failure or damage, 2 wrong usage.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "tools/admin/commands.h"
#include "tools/console/command_table.h"
#include "tools/console/commands.h"
#include "tools/console/exit_status.h"
#include "tools/console/manual_commands.h"
#include "tools/console/program_main.h"
#include "tools/console/separate_commands.h"
#include "tools/doctor/doctor_command.h"
#include "tools/history/history_commands.h"
#include "tools/repair/repair_commands.h"
#include "tools/setup/setup_commands.h"
#include "tools/submit/state_command.h"
#include "tools/submit/submit_command.h"

namespace {

// The first word that names a command decides. Null: this program has that command, or there is
// no such word.
const varve::SeparateCommand* separate_command_in(CLI::App& app, int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    if (varve::takes_next_word(argv[i - 1])) continue;
    for (const varve::SeparateCommand& command : varve::kSeparateCommands)
      if (command.owns(argv[i])) return &command;
    for (const CLI::App* command : app.get_subcommands({}))
      if (command->check_name(argv[i])) return nullptr;
  }
  return nullptr;
}

void group_by_task(CLI::App& app) {
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
    for (const varve::CommandTask& task : varve::kCommandTasks)
      if (task.commands.find(" " + command->get_name() + " ") != std::string_view::npos)
        command->group(std::string(task.heading));
}

// The first process of a container ignores each signal that it does not handle. A command such as
// `varve backup --follow` would then never end.
void end_at_signals_in_a_container() {
  if (::getpid() != 1) return;
  for (const int number : {SIGTERM, SIGINT})
    std::signal(number, [](int received) { ::_exit(128 + received); });
}

constexpr char kFooter[] = R"(
`varve help COMMAND` has the options and an example. JOURNAL is a directory or an address.
Exit status: 0 success, 1 a failure or corruption found, 2 wrong usage.
Examples:
  varve demo --embedded --keep /tmp/d  run a demo, and keep its files
  varve log cat /tmp/d | tail          print its newest transactions
  varve log cat --json --from 100 --to 200 /tmp/d
  varve log verify /tmp/d              check every byte of the log
  varve image stat /tmp/d              print what the images hold
  varve journal status quorum://h1:8485,h2:8485,h3:8485/rm1
  varve cluster init h1 h2 h3          write certificates, configurations and a profile
  varve ha status --profile cluster/profile.toml
Environment, for what the command line does not name:
  VARVE_JOURNAL, VARVE_TLS_CERTIFICATE, VARVE_TLS_KEY, VARVE_TLS_AUTHORITIES, VARVE_PROFILE)";

}  // namespace

int main(int argc, char** argv) {
  end_at_signals_in_a_container();
  CLI::App app;
  varve::begin_program(app);
  varve::Command chosen;
  varve::add_log_commands(app, chosen);
  varve::add_image_commands(app, chosen);
  varve::add_history_commands(app, chosen);
  varve::add_journal_commands(app, chosen);
  varve::add_ha_commands(app, chosen);
  varve::add_submit_command(app, chosen);
  varve::add_query_command(app, chosen);
  varve::add_call_command(app, chosen);
  varve::add_state_commands(app, chosen);
  varve::add_cluster_commands(app, chosen);
  varve::add_doctor_command(app, chosen);
  varve::add_repair_commands(app, chosen);
  varve::add_rm_commands(app, chosen);
  for (const varve::SeparateCommand& command : varve::kSeparateCommands)
    app.add_subcommand(command.name, command.description);
  varve::add_manual_commands(app, chosen);
  group_by_task(app);
  app.footer(kFooter + 1);  // last, because commands that are added later inherit it
  if (const varve::SeparateCommand* command = separate_command_in(app, argc, argv)) {
    const varve::Error error =
        varve::exec_separate(*command, std::vector<std::string>(argv, argv + argc));
    std::cerr << "varve: " << error.text() << "\n";
    return varve::kExitFailed;
  }
  return varve::parse_and_run(app, chosen, argc, argv);
}
