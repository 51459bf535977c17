#include "tools/console/manual_commands.h"

#include <iostream>
#include <memory>
#include <utility>

#include "base/result.h"
#include "tools/console/completion.h"
#include "tools/console/exit_status.h"
#include "tools/console/man_page.h"
#include "tools/console/parser_help.h"
#include "tools/console/separate_commands.h"
#include "varve/version.h"

namespace varve {
namespace {

Command printing(Result<std::string> text) {
  return [text = std::move(text)] {
    if (text) return std::cout << *text << std::flush ? kExitFine : kExitFailed;
    std::cerr << "varve: " << text.error().text() << "\n";
    return kExitFailed;
  };
}

// Of a separate command, the parser knows only the name and the description.
Result<CommandHelp> whole_help(const CommandHelp& command) {
  for (const SeparateCommand& separate : kSeparateCommands)
    if (command.name == separate.name) return help_of_separate(separate);
  return command;
}

bool is_installed(const CommandHelp& command) {
  for (const SeparateCommand& separate : kSeparateCommands)
    if (command.name == separate.name) return locate_program(separate.program()).has_value();
  return true;
}

Result<std::string> manual_of(const CommandHelp& program, const std::string& name) {
  if (name.empty()) return man_page(program, VARVE_VERSION);
  for (const CommandHelp& command : program.commands) {
    if (command.name != name) continue;
    ASSIGN_OR_RETURN(const CommandHelp whole, whole_help(command));
    return man_page(whole, VARVE_VERSION);
  }
  throw CLI::ValidationError("manual", "there is no command \"" + name + "\"");
}

Result<std::string> command_names(const CommandHelp& program) {
  std::string names;
  for (const CommandHelp& command : program.commands)
    if (is_installed(command)) names += command.name + "\n";
  return names;
}

Result<std::string> completion_of(CommandHelp program, const std::string& shell) {
  for (CommandHelp& command : program.commands) {
    if (!is_installed(command)) continue;
    ASSIGN_OR_RETURN(command, whole_help(command));
  }
  return completion_script(program, shell);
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
      [&app, &chosen, word] { chosen = printing(completion_of(help_of(app), *word)); });
}

}  // namespace varve
