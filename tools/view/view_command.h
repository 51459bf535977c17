// The viewers' commands share this: their options, and the run on the real machine.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "tools/console/commands.h"
#include "tools/view/view_run.h"

namespace varve {

// Declares a command of a viewer, with --json, --from, --to and the options of TLS. Each function
// adds more options. The parser keeps all that the command needs.
class ViewCommand {
 public:
  ViewCommand(CLI::App& group, const std::string& name, const std::string& description,
              ViewWork view, Command& chosen);

  ViewCommand& places();  // one or more
  ViewCommand& places(int count);
  ViewCommand& filter();   // --where, --secrets
  ViewCommand& output();   // --xml, --output
  ViewCommand& recover();  // --recover
  ViewCommand& rules();    // --rule, --memory

  CLI::App& parser() { return *command_; }
  ViewOptions& options() { return run_->options; }

 private:
  CLI::App* command_;
  std::shared_ptr<ViewRun> run_;
};

// --from and --to. `options` outlives the parser.
void add_range_options(CLI::App& command, ViewOptions& options);

// --where and --secrets. `options` outlives the parser.
void add_filter_options(CLI::App& command, ViewOptions& options);

// The three texts outlive the parser.
void add_tls_options(CLI::App& command, std::string& certificate_file, std::string& key_file,
                     std::string& authorities_file);

}  // namespace varve
