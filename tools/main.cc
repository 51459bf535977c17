// The `varve` tool: commands for logs, images and journals, the demo, and the benchmarks.
// Exit status: 0 success, 1 a failure or damage, 2 wrong usage.
#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <iostream>

#include "bench/load/bench_command.h"
#include "tools/admin/ha_command.h"
#include "tools/admin/journal_command.h"
#include "tools/admin/rm_command.h"
#include "tools/console/commands.h"
#include "tools/console/exit_status.h"
#include "tools/console/manual_commands.h"
#include "tools/demo/demo_command.h"
#include "tools/history/history_commands.h"
#include "tools/repair/repair_commands.h"

namespace {

// When the caller has closed a standard descriptor, a file that is opened later would get its
// number, and receive the output.
void occupy_standard_descriptors() {
  int descriptor = 0;
  while (descriptor >= 0 && descriptor <= 2) descriptor = ::open("/dev/null", O_RDONLY);
  if (descriptor > 2) ::close(descriptor);
}

constexpr char kFooter[] = R"(
Exit status: 0 success, 1 a failure or damage found, 2 wrong usage.
Examples:
  varve demo --embedded --keep /tmp/d  run a demo, and keep its files
  varve log cat /tmp/d | tail          print its newest transactions
  varve log cat --json --from 100 --to 200 /tmp/d
  varve log verify /tmp/d              check every byte of the log
  varve image stat /tmp/d              print what the images hold
  varve journal status quorum://h1:8485,h2:8485,h3:8485/rm1
  varve ha status --journal quorum://h1:8485,h2:8485,h3:8485/rm1)";

}  // namespace

int main(int argc, char** argv) {
  occupy_standard_descriptors();
  std::signal(SIGPIPE, SIG_IGN);  // a closed pipe shows as an error of the write
  CLI::App app("Varve keeps the state of a resource manager alive.", "varve");
  app.set_version_flag("--version", "varve " VARVE_VERSION);
  app.require_subcommand(1);
  varve::Command chosen;
  varve::add_log_commands(app, chosen);
  varve::add_image_commands(app, chosen);
  varve::add_history_commands(app, chosen);
  varve::add_journal_commands(app, chosen);
  varve::add_ha_commands(app, chosen);
  varve::add_repair_commands(app, chosen);
  varve::add_rm_commands(app, chosen);
  varve::add_demo_commands(app, chosen);
  varve::add_bench_commands(app, chosen);
  varve::add_manual_commands(app, chosen);
  app.footer(kFooter + 1);  // last, because commands that are added later inherit it
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& wrong) {
    std::cerr << "varve: " << wrong.what() << " (see varve --help)\n";
    return varve::kExitUsage;
  }
  return chosen();
}
