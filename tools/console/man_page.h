// Man pages, in the roff format.
#pragma once

#include <string>
#include <string_view>

#include "tools/console/command_help.h"

namespace varve {

// The page of a program lists its commands. The page of a command describes all below it.
std::string man_page(const CommandHelp& command, std::string_view version);

}  // namespace varve
