// `varve submit` and `varve query`: transactions and questions from the command line or from
// standard input.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_submit_command(CLI::App& app, Command& chosen);
void add_query_command(CLI::App& app, Command& chosen);
void add_call_command(CLI::App& app, Command& chosen);

}  // namespace varve
