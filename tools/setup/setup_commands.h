// The command lines of `varve cluster`, and the next steps that they print.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_cluster_commands(CLI::App& app, Command& chosen);

}  // namespace varve
