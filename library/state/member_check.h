// Finds a member of a RecordState that no image holds. Each map, index, value, timer set, hook and
// Transient notes where it lies, so any other byte of the object belongs to a plain member.
#pragma once

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

// kInvalidArgument names the place. Sees only the type that a detail::SizedState has noted.
Result<void> check_members(const StateMachine& machine);

}  // namespace varve
