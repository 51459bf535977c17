// Checks the names of a program's maps and values, under which images hold them.
#pragma once

#include <string>

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

// Refuses a name that two maps have. No release has started such a program.
Result<void> check_map_names_differ(const StateMachine& machine);
// Says which name no image can hold, and what to do. Empty: each name is right.
std::string defect_of_map_names(const StateMachine& machine);
// The same for the name of a section of Varve. Such a map works in some programs.
std::string clash_of_map_names(const StateMachine& machine);

}  // namespace varve
