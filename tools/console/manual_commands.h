// `varve manual` and `varve completion`.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_manual_commands(CLI::App& app, Command& chosen);

}  // namespace varve
