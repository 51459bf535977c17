// The command lines of `varve recover`, `varve backup` and `varve restore`.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_repair_commands(CLI::App& app, Command& chosen);

}  // namespace varve
