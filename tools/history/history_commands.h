// The command lines of `explain`, `replay`, `report` and `serve`: for `varve`, and for the programs
// that call history_main().
#pragma once

#include "tools/console/commands.h"

namespace varve {

// Declares the four commands for the resource manager's state.
void add_history_commands(CLI::App& app, Command& chosen);

}  // namespace varve
