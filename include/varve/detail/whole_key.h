// A key as a caller names it. Cap'n Proto's own conversion to a std::string ends at the first zero
// byte, also within braces: erase({entry.getParent(), entry.getName()}). So each function that
// takes a key with a text has an overload for a WholeKey, which the compiler prefers.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/owned_key.h"

namespace varve::detail {

// NOLINTBEGIN(*-explicit-*): all of these are conversions of arguments

// The key has no text, so no argument becomes this type.
template <typename Key>
struct WholeKey {
  static constexpr bool kHasText = false;
  WholeKey(const WholeKey&) = default;  // its only constructor
  Key key;
};

template <>
struct WholeKey<std::string> {
  static constexpr bool kHasText = true;
  template <AnyText Text>
  WholeKey(const Text& text) : key(whole_text(text)) {}
  template <typename Given>
  requires(!AnyText<std::remove_cvref_t<Given>> && std::is_convertible_v<Given, std::string>)
      WholeKey(Given&& given)
      : key(std::forward<Given>(given)) {}
  std::string key;
};

// Braces forbid a narrowing conversion, and the constructor of a pair does not.
template <typename Number>
struct AnyNumber {
  AnyNumber() : key() {}
  template <typename Given>
  requires std::is_convertible_v<Given, Number> AnyNumber(Given&& given)
      : key(static_cast<Number>(std::forward<Given>(given))) {}
  Number key;
};

template <typename Part>
using PartOfWholeKey =
    std::conditional_t<WholeKey<Part>::kHasText, WholeKey<Part>,
                       std::conditional_t<std::is_arithmetic_v<Part>, AnyNumber<Part>, Part>>;

template <typename Key, typename... Parts>
struct WholeParts {
  static constexpr bool kHasText = (WholeKey<Parts>::kHasText || ...);
  WholeParts() : key() {}
  WholeParts(PartOfWholeKey<Parts>... parts) requires kHasText
      : key{taken<Parts>(std::move(parts))...} {}
  // Such as the result of the map's key function.
  template <typename Given>
  requires(kHasText && !std::is_same_v<OwnedKey<Given>, Given> &&
           std::is_convertible_v<OwnedKey<Given>, Key>) WholeParts(const Given& given)
      : key(owned(given)) {}
  Key key;

 private:
  template <typename Part>
  static Part taken(PartOfWholeKey<Part> part) {
    if constexpr (std::is_same_v<PartOfWholeKey<Part>, Part>)
      return part;
    else
      return std::move(part.key);
  }
};

template <typename First, typename Second>
struct WholeKey<std::pair<First, Second>> : WholeParts<std::pair<First, Second>, First, Second> {
  using WholeParts<std::pair<First, Second>, First, Second>::WholeParts;
};
template <typename... Parts>
struct WholeKey<std::tuple<Parts...>> : WholeParts<std::tuple<Parts...>, Parts...> {
  using WholeParts<std::tuple<Parts...>, Parts...>::WholeParts;
};

template <typename T, std::size_t /*kIndex*/>
using ElementOfKey = T;
template <typename T, std::size_t... kIndex>
WholeParts<std::array<T, sizeof...(kIndex)>, ElementOfKey<T, kIndex>...> whole_elements(
    std::index_sequence<kIndex...>);
template <typename T, std::size_t kSize>
requires WholeKey<T>::kHasText struct WholeKey<std::array<T, kSize>>
    : decltype(whole_elements<T>(std::make_index_sequence<kSize>())) {
  using Elements = decltype(whole_elements<T>(std::make_index_sequence<kSize>()));
  using Elements::Elements;
};

// NOLINTEND(*-explicit-*)

}  // namespace varve::detail
