// What find() of a map returns. Unlike those of the standard types, * and -> throw std::logic_error
// when nothing was found. In apply() that undoes the transaction, and the submitter gets kRefused.
#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

namespace varve {
namespace detail {

[[noreturn]] void throw_logic_error(const char* text);
// Throws, except in a transaction from before feature version 7 (protocol R151).
void refuse_missing_record();

}  // namespace detail

template <typename T>
class FindResult : public std::optional<T> {
  using Optional = std::optional<T>;

 public:
  using Optional::Optional;
  using Optional::operator=;

  const T& operator*() const& { return *operator->(); }
  // A copy, so that a reference to *find(key) does not dangle.
  T operator*() && { return *operator->(); }
  const T* operator->() const {
    if (this->has_value()) [[likely]]
      return Optional::operator->();
    if constexpr (std::is_default_constructible_v<T>) {
      detail::refuse_missing_record();
      static const T defaults{};
      return &defaults;
    } else {
      detail::throw_logic_error("find() has found no record");
    }
  }

  // Those of std::optional would lose the check, or refuse a callback that returns a FindResult.
  template <typename Map>
  auto transform(Map&& map) const -> FindResult<std::decay_t<std::invoke_result_t<Map, const T&>>> {
    if (!this->has_value()) return std::nullopt;
    return std::invoke(std::forward<Map>(map), **this);
  }
  template <typename Next>
  auto and_then(Next&& next) const -> std::decay_t<std::invoke_result_t<Next, const T&>> {
    if (!this->has_value()) return std::nullopt;
    return std::invoke(std::forward<Next>(next), **this);
  }
  template <typename Other>
  FindResult or_else(Other&& other) const {
    FindResult either = *this;
    if (!either) either = std::forward<Other>(other)();
    return either;
  }
};

// The same for a value that stays in its map. It converts to a pointer, which may be null.
template <typename T>
class FindPointer {
 public:
  FindPointer(const T* value = nullptr) : value_(value) {}  // NOLINT(*-explicit-*)
  operator const T*() const { return value_; }              // NOLINT(*-explicit-*)

  const T& operator*() const { return *operator->(); }
  const T* operator->() const {
    if (value_ == nullptr) [[unlikely]]
      detail::throw_logic_error("find() has found no value: check its result before * or ->");
    return value_;
  }

 private:
  const T* value_;
};

}  // namespace varve
