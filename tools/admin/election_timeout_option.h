// `--election-timeout TIME`, which `varve journal format` and `varve ha set` take.
#pragma once

#include <chrono>

#include "tools/console/commands.h"

namespace varve {

// `lease` outlives the parse. A time without a unit, or out of range, is wrong usage.
CLI::Option* add_election_timeout_option(CLI::App& command, std::chrono::milliseconds& lease);

}  // namespace varve
