// A member of a RecordState that no image holds: a setting, a lock, or what follows from the maps.
// A start refuses any other plain member, because a restart would lose its value.
//
//   varve::Transient<const int> limit{*this, 500};
//   varve::Transient<std::set<std::string>> owners{*this};
//
//   if (owners->contains(name)) ...   // * and -> give a constant
//   owners.change().insert(name);
//   varve::Result<void> finish_load() override { ... owners.change().insert(...) for each record }
//
// A Transient belongs to the log once apply(), reset() or finish_load() has called its change():
//
// - A load, and the undo of a transaction that has called change(), rebuild the value by reset()
// and
//   finish_load(). Before that, Varve gives it the value of its constructor again, if the arguments
//   are numbers or a T, and the program has not changed it before the start.
// - If reset() puts records, finish_load() will count those too. So its first change() also gets
//   the constructor's value. A new state then gets that call as well, so that all replicas agree.
// - It has the threads of a live map. In a query, or on another thread, it throws std::logic_error.
//
// To share an object with other threads, such as a counter for your metrics, use
// Transient<const std::unique_ptr<T>>. Varve neither guards nor rebuilds that object.
#pragma once

#include <atomic>
#include <concepts>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <type_traits>
#include <utility>

#include "varve/state_machine.h"

namespace varve {
namespace detail {

class MapSet;

// The part of a Transient that does not depend on its type.
class TransientGuard {
 public:
  // `restore` may be empty.
  TransientGuard(const StateMachine& state, std::function<void()> restore);
  TransientGuard(const TransientGuard&) = delete;

  void begin_read() const {
    if (belongs_to_log_.load(std::memory_order_relaxed)) check_thread();
  }
  void begin_change();
  void restore();
  // While `is_due`, the next change() restores the value first.
  void restore_at_change(bool is_due) { is_restore_due_ = is_due && belongs_to_log_; }

 private:
  void check_thread() const;

  const StateMachine& state_;
  const MapSet* const maps_;  // null: the state is no RecordState
  const std::function<void()> restore_;
  std::atomic<bool> is_configured_ = false;  // changed outside the log, so restore_ would lose that
  std::atomic<bool> is_restore_due_ = false;
  std::atomic<bool> belongs_to_log_ = false;
};

template <typename T, typename... Kinds>
concept AnyOf = (std::same_as<T, Kinds> || ...);

// A class of the program that has lock() may hold state too.
template <typename T>
concept IsLock = AnyOf<T, std::mutex, std::recursive_mutex, std::timed_mutex,
                       std::recursive_timed_mutex, std::shared_mutex, std::shared_timed_mutex>;

// Any other argument may refer to something that is gone by the time of a rebuild.
template <typename Argument, typename T>
concept IsKeptArgument = std::is_arithmetic_v<Argument> || std::is_enum_v<Argument> ||
                         (std::same_as<Argument, T> && std::copy_constructible<T>);

template <typename T>
concept IsPointer = std::is_pointer_v<T> || requires { typename T::element_type; };

}  // namespace detail

template <typename T>
class Transient {
  // A mutex holds no state, so each thread may take it without change().
  using Shown = std::conditional_t<detail::IsLock<T>, T, const T>;

 public:
  template <typename... Arguments>
  explicit Transient(const StateMachine& state, Arguments&&... arguments)
      : guard_(state, restorer(arguments...)), value_(std::forward<Arguments>(arguments)...) {
    detail::note_member(state, *this);
  }
  Transient(const Transient&) = delete;

  Shown& operator*() const { return guard_.begin_read(), const_cast<Shown&>(value_); }
  Shown* operator->() const { return std::addressof(**this); }
  T& change()
    requires(!std::is_const_v<T>)
  {
    return guard_.begin_change(), value_;
  }

  // A constant pointer still lets the program change its object, and an undo would not notice.
  void operator*()
    requires(detail::IsPointer<T> && !std::is_const_v<T>)
  {
    static_assert(
        sizeof(T) == 0,
        "if the object follows from the maps, let the Transient hold it without a "
        "pointer; otherwise declare the pointer const: Transient<const std::unique_ptr<T>>");
  }
  void operator->()
    requires(detail::IsPointer<T> && !std::is_const_v<T>)
  {
    **this;
  }

 private:
  template <typename... Arguments>
  std::function<void()> restorer(const Arguments&... arguments) {
    constexpr bool kCanRepeat = !std::is_const_v<T> &&
                                (detail::IsKeptArgument<Arguments, T> && ...) &&
                                std::constructible_from<T, const Arguments&...>;
    if constexpr (kCanRepeat && std::is_move_assignable_v<T>) {
      return [this, ... kept = arguments] { value_ = construct(kept...); };
    } else if constexpr (kCanRepeat && std::is_nothrow_constructible_v<T, const Arguments&...>) {
      return [this, ... kept = arguments] {
        std::destroy_at(std::addressof(value_));
        std::construct_at(std::addressof(value_), kept...);
      };
    } else {
      return nullptr;
    }
  }
  static T construct(const auto&... arguments) { return T(arguments...); }

  detail::TransientGuard guard_;
  T value_;
};

}  // namespace varve
