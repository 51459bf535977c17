// For tests that watch a RecordState through plain members, which a start would refuse.
#pragma once

#include "varve/state_machine.h"

namespace varve {

// A layout without value bits passes the check of the members.
inline StateMachine& unchecked(StateMachine& state) {
  detail::MachineHooks::of(state).layout = {detail::ObjectBytes::of(state), nullptr, {}};
  return state;
}

}  // namespace varve
