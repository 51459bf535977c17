// A member of a RecordState that no image holds: a setting, a lock, or what follows from the maps.
// A start refuses any other plain member, because a restart would lose its value.
//
//   varve::Transient<const int> limit{*this, 500};
//   varve::Transient<std::set<std::string>> owners{*this};
//
//   void reset() override { owners->clear(); }
//   varve::Result<void> finish_load() override { ... owners->insert(...) for each record ... }
//
// When Varve undoes a transaction that had write access to such a member, it calls reset() and then
// finish_load(), and keeps the maps as they were. A const T never causes those calls.
#pragma once

#include <atomic>
#include <type_traits>
#include <utility>

#include "varve/state_machine.h"

namespace varve {

template <typename T>
class Transient {
 public:
  template <typename... Arguments>
  explicit Transient(const StateMachine& state, Arguments&&... arguments)
      : hooks_(detail::MachineHooks::of(state)), value_(std::forward<Arguments>(arguments)...) {
    detail::note_member(state, *this);
  }
  Transient(const Transient&) = delete;

  T& operator*() {
    if constexpr (!std::is_const_v<T>)
      std::atomic_ref(hooks_.has_touched_transient).store(true, std::memory_order_relaxed);
    return value_;
  }
  T* operator->() { return __builtin_addressof(**this); }
  const T& operator*() const { return value_; }
  const T* operator->() const { return __builtin_addressof(value_); }

 private:
  detail::MachineHooks& hooks_;
  T value_;
};

}  // namespace varve
