// The command line of `varve doctor`, and its output.
#pragma once

#include "tools/console/commands.h"

namespace varve {

void add_doctor_command(CLI::App& app, Command& chosen);

}  // namespace varve
