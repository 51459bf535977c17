// What a state machine says of itself, checked before anything is durable.
#pragma once

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

// kInvalidArgument: the viewers could not print transactions by it, and it would go into every
// segment and image.
Result<void> check_schema(const SchemaInfo& schema);
// The same for the machine's schema. Also: its versions are no range, or two maps have one name.
Result<void> check_program(const StateMachine& machine);

}  // namespace varve
