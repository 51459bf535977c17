// Reads the help out of a command-line parser. The code is in a header because its users compile
// CLI11 anyway, which is slow.
#pragma once

#include <CLI/CLI.hpp>
#include <sstream>
#include <string>

#include "tools/console/command_help.h"

namespace varve {

inline OptionHelp help_of(const CLI::Option& option) {
  OptionHelp help{.description = option.get_description(),
                  .required = option.get_required(),
                  .repeats = option.get_expected_max() > 1,
                  .words_min = static_cast<std::size_t>(option.get_items_expected_min()),
                  .hidden = option.get_group().empty()};
  for (const std::string& name : option.get_snames()) help.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) help.names.push_back("--" + name);
  if (help.names.empty()) help.names.push_back(option.get_name(true));
  if (option.get_items_expected_max() == 0) return help;

  const std::string type = option.get_type_name();  // such as "TEXT:{kill,stop}"
  if (const std::size_t open = type.find(":{"); open != std::string::npos) {
    std::istringstream list(type.substr(open + 2, type.find('}', open) - open - 2));
    for (std::string choice; std::getline(list, choice, ',');) help.choices.push_back(choice);
  }
  help.value = option.get_option_text();
  if (help.value.empty()) help.value = type.substr(0, type.find(':'));
  if (help.value.empty()) help.value = "VALUE";
  if (!option.get_default_str().empty())
    help.description += " (default: " + option.get_default_str() + ")";
  return help;
}

inline CommandHelp help_of(const CLI::App& app, const std::string& before = "",
                           bool with_hidden = false) {
  CommandHelp help{app.get_name(), before + app.get_name(), app.get_description(),
                   app.get_footer()};
  help.hidden = app.get_group().empty();
  for (const CLI::Option* option : app.get_options())
    if (with_hidden || !option->get_group().empty())
      (option->nonpositional() ? help.options : help.arguments).push_back(help_of(*option));
  for (const CLI::App* command : app.get_subcommands({}))
    if (with_hidden || !command->get_group().empty())
      help.commands.push_back(help_of(*command, help.path + " ", with_hidden));
  return help;
}

}  // namespace varve
