#include "tools/console/manual_commands.h"

#include <iostream>
#include <memory>

#include "tools/console/completion.h"
#include "tools/console/exit_status.h"
#include "tools/console/man_page.h"
#include "tools/console/parser_help.h"

namespace varve {
namespace {

Command printing(std::string text) {
  return [text = std::move(text)] {
    return std::cout << text << std::flush ? kExitFine : kExitFailed;
  };
}

std::string manual_of(const CommandHelp& program, const std::string& name) {
  if (name.empty()) return man_page(program, VARVE_VERSION);
  for (const CommandHelp& command : program.commands)
    if (command.name == name) return man_page(command, VARVE_VERSION);
  throw CLI::ValidationError("manual", "there is no command \"" + name + "\"");
}

std::string command_names(const CommandHelp& program) {
  std::string names;
  for (const CommandHelp& command : program.commands) names += command.name + "\n";
  return names;
}

}  // namespace

void add_manual_commands(CLI::App& app, Command& chosen) {
  const auto word = std::make_shared<std::string>();
  CLI::App* manual = app.add_subcommand("manual", "Print a man page; read it with `| man -l -`");
  manual->add_option("COMMAND", *word, "such as log; without it, the page of varve itself");
  const CLI::Option* list =
      manual->add_flag("--list")->description("print the commands that have a page");
  manual->final_callback([&app, &chosen, word, list] {
    const CommandHelp program = help_of(app);
    chosen = printing(*list ? command_names(program) : manual_of(program, *word));
  });

  CLI::App* completion = app.add_subcommand("completion", "Print the completion for a shell");
  completion->add_option("SHELL", *word, "bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember(completed_shells()));
  completion->final_callback(
      [&app, &chosen, word] { chosen = printing(completion_script(help_of(app), *word)); });
}

}  // namespace varve
