// Declares `varve ha ...` to the parser.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_ha_commands(CLI::App& app, Command& chosen);

}  // namespace varve
