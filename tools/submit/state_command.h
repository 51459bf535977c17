// `varve state`: the maps, the records and the changes of a running program.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_state_commands(CLI::App& app, Command& chosen);

}  // namespace varve
