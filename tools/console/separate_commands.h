// How `varve` runs the commands that are programs of their own, and learns their help.
#pragma once

#include <string>
#include <vector>

#include "tools/console/command_help.h"
#include "tools/console/programs.h"
#include "varve/error.h"

namespace varve {

// Replaces this process by the command's program. `words` is the whole command line. Returns only
// when that fails.
Error exec_separate(const SeparateCommand& command, std::vector<std::string> words);

// Asks the command's program. kNotFound: the program is not installed.
Result<CommandHelp> help_of_separate(const SeparateCommand& command);

}  // namespace varve
