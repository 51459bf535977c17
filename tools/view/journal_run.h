// What all commands share that ask journal nodes: the options of TLS, and the run on the real
// machine.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"
#include "tools/view/journal_options.h"

namespace varve {

// The options outlive the parser.
void add_tls_options(CLI::App& command, JournalOptions& options);

// Prints what is wrong, and returns the exit status for it.
int complain_of_usage(const std::string& text);

// Runs `work` to its end, with TLS when the options name a certificate. Returns the exit status.
int run_on_console(const JournalOptions& options,
                   const std::function<Task<void>(JournalConsole&)>& work);

}  // namespace varve
