// The part of a StateMachine that only Varve uses.
#pragma once

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>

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

// Where an object lies.
struct ObjectBytes {
  template <typename T>
  static ObjectBytes of(const T& object) {
    return {reinterpret_cast<const std::byte*>(__builtin_addressof(object)), sizeof(T), alignof(T)};
  }

  const std::byte* first = nullptr;
  std::size_t bytes = 0;
  std::size_t alignment = 1;
};

// For each member of a state that Varve knows: see library/state/member_check.h.
void note_bytes(const StateMachine& machine, ObjectBytes member);
template <typename Member>
void note_member(const StateMachine& machine, const Member& member) {
  note_bytes(machine, ObjectBytes::of(member));
}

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
  std::string_view submitter;
  bool reads_submitter = false;  // the program has called submitter_of()
  // The machine sets this before it lets an exception out: the transaction has had no effect.
  bool has_undone = false;
  bool has_touched_transient = false;  // since the transaction began
  ObjectBytes object;                  // see SizedState
  // See library/state/apply_scope.h.
  std::uint64_t applying_txid = 0;
  std::uint64_t applying_thread = 0;
  // See library/records/change_rule.h.
  std::uint32_t engines = 0;
  bool is_loading = false;
  bool has_old_rules = false;
  const StateMachine* outer = nullptr;  // that has these maps as a member, if its timers say so
  // Gives those of the view if this thread runs a query or a call of the machine, and else null.
  // It is null itself before the first query.
  const StateFacts* (*facts_of_query)(const StateMachine&, bool reads_time) = nullptr;
};

// The argument of a start. It notes the size of the program's class, by which the start finds a
// plain member of a RecordState.
struct SizedState {
  template <std::derived_from<StateMachine> State>
  SizedState(State& state) : machine(state) {  // NOLINT(*-explicit-*)
    ObjectBytes& known = MachineHooks::of(machine).object;
    if (sizeof(State) >= known.bytes) known = ObjectBytes::of(state);
  }

  StateMachine& machine;
};

}  // namespace detail
}  // namespace varve
