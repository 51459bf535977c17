// What a state machine says of itself and of its users' transactions, checked before anything is
// durable.
#pragma once

#include <optional>

#include "varve/error.h"
#include "varve/state_machine.h"
#include "varve/submission.h"

namespace varve {

// Why StateMachine::validate() refuses the transaction. Any thread.
std::optional<Error> refusal_of(const StateMachine& machine, Bytes transaction);

// Why a numbered transaction cannot have this id.
std::optional<Error> refusal_of(const SubmissionId& id);

// kInvalidArgument: the viewers could not print transactions by it, and it would go into every
// segment and image.
Result<void> check_schema(const SchemaInfo& schema);
// The same for the machine's schema. Also: its versions are no range.
Result<void> check_program(const StateMachine& machine);

}  // namespace varve
