// The part of a StateMachine that only Varve uses.
#pragma once

#include <atomic>
#include <concepts>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <typeinfo>

#include "varve/detail/state_layout.h"
#include "varve/types.h"

namespace varve {

class RecordMaps;
class StateMachine;

namespace detail {

class CallHook;
class SubmitterHook;
class TimerSet;

// What Varve tells of a state beside its records.
struct StateFacts {
  std::uint32_t version = 1;
};

// The members of a state machine that Varve calls (varve/timers.h, varve/calls.h), and what they
// know of the transaction that is being applied.
struct MachineHooks {
  static MachineHooks& of(const StateMachine& machine);
  static const StateFacts* facts_of_view(const StateMachine& machine) {
    const auto ask = std::atomic_ref(of(machine).facts_of_query).load(std::memory_order_relaxed);
    return ask == nullptr ? nullptr : ask(machine);
  }

  TimerSet* timers = nullptr;  // the first of a list
  const CallHook* calls = nullptr;
  const SubmitterHook* submitters = nullptr;
  TxId txid;
  std::uint64_t wall_us = 0;
  std::string_view submitter;
  bool reads_submitter = false;  // the program has called submitter_of()
  // The machine sets this before it lets an exception out: the transaction has had no effect.
  bool has_undone = false;
  bool has_touched_transient = false;  // since the transaction began
  StateLayout layout;                  // see SizedState
  // See library/state/apply/apply_scope.h.
  std::uint64_t applying_txid = 0;
  std::uint64_t applying_thread = 0;
  // See library/records/change_rule.h.
  std::uint32_t engines = 0;
  std::uint64_t loop_thread = 0;
  bool is_loading = false;
  std::uint32_t feature_version = UINT32_MAX;  // without a log, the newest rules hold
  const StateMachine* outer = nullptr;  // that has these maps as a member, if its timers say so
  // Gives those of the view if this thread runs a query or a call of the machine, and else null.
  // It is null itself before the first query.
  const StateFacts* (*facts_of_query)(const StateMachine&) = nullptr;
};

// The argument of a start. It notes the layout of the program's class, by which the start finds a
// plain member of a RecordState. A reference to a base class shows no such layout.
struct SizedState {
  template <std::derived_from<StateMachine> State>
  SizedState(State& state) : machine(state) {  // NOLINT(*-explicit-*)
    if constexpr (std::is_base_of_v<RecordMaps, State> && !std::is_abstract_v<State>)
      if (typeid(state) == typeid(State)) MachineHooks::of(machine).layout = layout_of(state);
  }

  StateMachine& machine;
};

}  // namespace detail
}  // namespace varve
