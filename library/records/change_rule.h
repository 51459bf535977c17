// The one rule for changes of maps, values and timers (R116). While an engine has a state, only the
// log or a load may drive a change. The function that they drive may use threads of its own. A
// thread that Varve has started for something else is never one of those.
//
// Threads: any.
#pragma once

#include <pthread.h>

#include <bit>
#include <cstdint>
#include <string>

#include "varve/state_machine.h"

namespace varve {

// Throws std::logic_error unless this thread may change `part` of the machine now.
void check_change(const StateMachine& machine, const std::string& part);

// Whether the log of this machine is below feature version 6, where some uses of a map keep the
// results that 0.8.0 gave them (R151).
bool has_old_rules(const StateMachine& machine);
// Extends that to the maps that a machine has as members. They cannot name their machine.
void use_old_rules_on_this_thread(bool uses);

// For a thread that calls active() and the other functions of a role.
void forbid_changes_on_this_thread();

// See MachineHooks::applying_thread.
inline std::uint64_t number_of_this_thread() {
  return std::bit_cast<std::uintptr_t>(::pthread_self());
}

}  // namespace varve
