// The part of a StateMachine that only Varve uses.
#pragma once

#include <cstdint>

#include "varve/types.h"

namespace varve {

class StateMachine;

namespace detail {

class CallHook;
class SubmitterHook;
class TimerSet;

// The members of a state machine that Varve calls (varve/timers.h, varve/calls.h), and what they
// know of the transaction that is being applied.
struct MachineHooks {
  static MachineHooks& of(const StateMachine& machine);

  TimerSet* timers = nullptr;  // the first of a list
  const CallHook* calls = nullptr;
  const SubmitterHook* submitters = nullptr;
  TxId txid;
  std::uint64_t wall_us = 0;
  // See library/state/apply_scope.h.
  std::uint64_t applying_txid = 0;
  std::uint64_t applying_thread = 0;
};

}  // namespace detail
}  // namespace varve
