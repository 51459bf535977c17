// What main() of varve, varve-demo and varve-bench have in common. The code is in a header because
// its users compile CLI11 anyway, which is slow.
#pragma once

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "tools/console/command_table.h"
#include "tools/console/command_words.h"
#include "tools/console/commands.h"
#include "tools/console/exit_status.h"
#include "tools/console/json_lines.h"
#include "tools/console/parser_help.h"
#include "tools/console/programs.h"
#include "tools/console/shared_options.h"
#include "varve/version.h"

namespace varve {

// Prepares the process, and the parser for its commands.
inline void begin_program(CLI::App& app) {
  // When the caller has closed a standard descriptor, a file that is opened later would get its
  // number, and receive the output. Each gets a file that refuses its use.
  if (::fcntl(STDIN_FILENO, F_GETFD) < 0) ::open("/dev/null", O_WRONLY);
  int descriptor = 0;
  while (descriptor >= 0 && descriptor <= 2) descriptor = ::open("/dev/null", O_RDONLY);
  if (descriptor > 2) ::close(descriptor);
  std::signal(SIGPIPE, SIG_IGN);  // a closed pipe shows as an error of the write

  app.name("varve");
  app.description("Varve keeps the state of a resource manager alive.");
  app.set_version_flag("--version", "varve " VARVE_VERSION);
  app.require_subcommand(1);
}

// The text for a command line that the parser has refused.
inline std::string complaint_of(const CLI::ParseError& wrong) {
  // CLI11 names the largest double as the upper bound of a positive number: 309 digits.
  const std::string text = wrong.what();
  const std::size_t bounds = text.find(" not in range 0.000000 to 1797");
  return bounds == std::string::npos ? text : text.substr(0, bounds) + " is no positive number";
}

// Appends an example to the help of each command below `group`, whose words are `path`.
inline void add_examples(CLI::App& group, const std::string& program,
                         const std::string& path = "") {
  for (CLI::App* command : group.get_subcommands([](CLI::App*) { return true; })) {
    const std::string words = path + command->get_name() + " ";
    add_examples(*command, program, words);
    const auto* example = std::ranges::find_if(kCommandExamples, [&](std::string_view line) {
      return (std::string(line) + " ").starts_with(words);
    });
    if (example == std::end(kCommandExamples)) continue;
    const std::string footer = command->get_footer();
    command->footer(fmt::format("{}{}Example:\n  {} {}", footer, footer.empty() ? "" : "\n",
                                program, *example));
  }
}

// Returns the exit status. The parser sets `chosen`.
inline int parse_and_run(CLI::App& app, const Command& chosen, int argc, const char* const* argv) {
  bool json_lines = false;
  add_shared_options(app, json_lines);
  add_examples(app, app.get_name());
  auto words = complete_words(help_of(app, "", true), {argv + std::min(argc, 1), argv + argc});
  if (!words) {
    std::cerr << app.get_name() << ": " << words.error().text() << "\n";
    return kExitUsage;
  }
  std::ranges::for_each(*words, shield_from_parser);
  try {
    app.parse(std::vector<std::string>(words->rbegin(), words->rend()));
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& wrong) {
    std::string path = app.get_name();
    for (const CLI::App* at = &app; !at->get_subcommands().empty(); path += " " + at->get_name())
      at = at->get_subcommands().front();
    std::cerr << app.get_name() << ": " << complaint_of(wrong) << " (see " << path << " --help)\n";
    return kExitUsage;
  }
  return json_lines ? run_with_json_lines(chosen) : chosen();
}

// main() of varve-NAME. `varve` starts it under the name "varve", with the whole command line.
// Under any other name, its arguments are those that follow `varve NAME`.
inline int separate_main(const SeparateCommand& command, void (*add_commands)(CLI::App&, Command&),
                         int argc, char** argv) {
  CLI::App app;
  begin_program(app);
  Command chosen;
  add_commands(app, chosen);
  const std::string_view only_argument = argc == 2 ? argv[1] : "";
  if (only_argument == kDescribeArgument) {
    bool json_lines = false;
    add_shared_options(app, json_lines);
    add_examples(app, app.get_name());
    std::cout << encode_help(help_of(*app.get_subcommand(command.name), "varve ")) << std::flush;
    return std::cout ? kExitFine : kExitFailed;
  }
  std::vector<const char*> words(argv, argv + argc);
  if (argc > 0 && argv[0] != app.get_name() && only_argument != "--version")
    words.insert(words.begin() + 1, command.name);
  return parse_and_run(app, chosen, static_cast<int>(words.size()), words.data());
}

}  // namespace varve
