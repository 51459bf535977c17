// The part of a StateMachine that only Varve uses.
#pragma once

#include <atomic>
#include <cstdint>

#include "varve/types.h"

namespace varve {

class StateMachine;

namespace detail {

class CallHook;
class SubmitterHook;
class TimerSet;

// What Varve tells of a state beside its records.
struct StateFacts {
  std::uint32_t version = 1;
  std::uint64_t wall_us = 0;  // of the last transaction
};

// The members of a state machine that Varve calls (varve/timers.h, varve/calls.h), and what they
// know of the transaction that is being applied.
struct MachineHooks {
  static MachineHooks& of(const StateMachine& machine);
  static const StateFacts* facts_of_view(const StateMachine& machine, bool reads_time) {
    const auto ask = std::atomic_ref(of(machine).facts_of_query).load(std::memory_order_relaxed);
    return ask == nullptr ? nullptr : ask(machine, reads_time);
  }

  TimerSet* timers = nullptr;  // the first of a list
  const CallHook* calls = nullptr;
  const SubmitterHook* submitters = nullptr;
  TxId txid;
  std::uint64_t wall_us = 0;
  // See library/state/apply_scope.h.
  std::uint64_t applying_txid = 0;
  std::uint64_t applying_thread = 0;
  // See library/records/change_rule.h.
  std::uint32_t engines = 0;
  bool is_loading = false;
  const StateMachine* outer = nullptr;  // that has these maps as a member, if its timers say so
  // Gives those of the view if this thread runs a query or a call of the machine, and else null.
  // It is null itself before the first query.
  const StateFacts* (*facts_of_query)(const StateMachine&, bool reads_time) = nullptr;
};

}  // namespace detail
}  // namespace varve
