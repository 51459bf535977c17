// Scripts that let a shell complete the commands, options and choices of a program.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/console/command_help.h"

namespace varve {

inline std::vector<std::string> completed_shells() {
  return {"bash", "zsh", "fish"};
}

// Precondition: the shell is one of completed_shells().
std::string completion_script(const CommandHelp& program, std::string_view shell);

}  // namespace varve
