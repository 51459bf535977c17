// Finds a member of a RecordState that no image holds. Each map, index, value, timer set, hook and
// Transient notes where it lies, and the compiler shows the padding. Any other byte of the object
// is a plain member, unless it only holds one of those members: as a pointer, a reference or a
// std::optional.
#pragma once

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

// kInvalidArgument names the place, or says that no detail::SizedState has seen the state's class.
Result<void> check_members(const StateMachine& machine);

}  // namespace varve
