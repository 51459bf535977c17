// Where the members of a state lie, for library/state/program/member_check.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>

namespace varve {

class StateMachine;

namespace detail {

// Where an object lies.
struct ObjectBytes {
  template <typename T>
  static ObjectBytes of(const T& object) {
    return {reinterpret_cast<const std::byte*>(std::addressof(object)), sizeof(T)};
  }

  const std::byte* first = nullptr;
  std::size_t bytes = 0;
};

// Each map, index, value, set of timers, hook and Transient notes itself when it is constructed.
void note_bytes(const StateMachine& machine, ObjectBytes member);
template <typename Member>
void note_member(const StateMachine& machine, const Member& member) {
  note_bytes(machine, ObjectBytes::of(member));
}

// The last word of a member that has `kWords` words. An empty std::optional runs no constructor, so
// its member cannot note itself. But the layout still shows this unusual pattern of padding bits,
// and the width of `words` tells where the member begins.
template <unsigned kWords>
struct EndOfMember {
  std::uint64_t first : 3 = 0, : 5, second : 5 = 0, : 3, words : kWords = 0;
};
inline constexpr std::uint64_t kValueBitsOfEnd = 0x1f07;  // the 16 bits before `words`

struct StateLayout {
  ObjectBytes object;  // empty: no start has seen the program's own class
  // As large as the object. Each padding bit is 0, and each other bit is 1.
  const std::byte* value_bits = nullptr;
  ObjectBytes shared_from_this;  // that base class holds no state
};

template <typename State>
const std::byte* value_bits_of() {
#ifdef __clang__  // only GCC shows the padding of a class that is not trivially copyable
  return nullptr;
#else
  static union Storage {
    Storage() {}
    ~Storage() {}
    State never_constructed;
  } storage;
  static const bool is_filled = [] {
    std::memset(static_cast<void*>(&storage), 0xff, sizeof(storage));
    __builtin_clear_padding(&storage);
    return true;
  }();
  return is_filled ? reinterpret_cast<const std::byte*>(&storage) : nullptr;
#endif
}

template <typename Shared>
ObjectBytes shared_base_of(const std::enable_shared_from_this<Shared>* base) {
  return ObjectBytes::of(*base);
}
inline ObjectBytes shared_base_of(const void* /*state*/) {
  return {};
}

template <typename State>
StateLayout layout_of(const State& state) {
  return {ObjectBytes::of(state), value_bits_of<State>(), shared_base_of(std::addressof(state))};
}

}  // namespace detail
}  // namespace varve
