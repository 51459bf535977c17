// Who may use the live state while an engine has it (R116). Only the log or a load may change maps,
// values and timers, or learn the time and the submitter of a transaction. The function that they
// drive may use threads that it has started. Between transactions the event loop may also read.
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "varve/state_machine.h"

namespace varve {

// True if this thread works for the log or a load of the machine, or no engine has the machine.
bool is_driven(const StateMachine& machine);
// Each of these throws std::logic_error unless this thread may do that now. A query or a call then
// fails, also if it catches the exception.
void check_change(const StateMachine& machine, std::string_view part);
void check_read(const StateMachine& machine, std::string_view part, std::string_view advice);
void check_is_in_apply(const StateMachine& machine, std::string_view function,
                       std::string_view advice);

// The feature versions at which some results of the maps change (R151).
inline constexpr std::uint32_t kVersionOfMapRules = 6;
inline constexpr std::uint32_t kVersionOfLoopRules = 7;
// The feature version whose results the maps give at this place of the machine's log (R151).
std::uint32_t feature_version_of(const StateMachine& machine);
// Below feature version 6 some uses of a map keep the results that 0.8.0 gave them.
inline bool has_old_rules(const StateMachine& machine) {
  return feature_version_of(machine) < kVersionOfMapRules;
}
// Extends a machine's version to the maps that it has as members, which cannot name their machine.
// UINT32_MAX ends that.
void use_feature_version_on_this_thread(std::uint32_t version);

// See MachineHooks::applying_thread.
inline std::uint64_t number_of_this_thread() {
  return reinterpret_cast<std::uintptr_t>(__builtin_thread_pointer());
}
// True on the event loop that drives the machine with these hooks.
inline bool is_loop(detail::MachineHooks& hooks) {
  return std::atomic_ref(hooks.loop_thread).load(std::memory_order_relaxed) ==
         number_of_this_thread();
}

}  // namespace varve
