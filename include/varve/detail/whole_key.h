// A key as a caller names it. Cap'n Proto's own conversion to a std::string ends at the first zero
// byte, also within braces: erase({entry.getParent(), entry.getName()}). So each function that
// takes a key with a text has an overload for a WholeKey, which the compiler prefers.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/detail/members_of.h"
#include "varve/detail/owned_key.h"

namespace varve::detail {

// NOLINTBEGIN(*-explicit-*,*-forwarding-*): all of these are conversions of arguments

template <typename Key>
struct WholeKey {
  static constexpr bool kHasText = false;
};
template <typename Key>
concept HasText = WholeKey<Key>::kHasText;

// Such a value would convert itself to a WholeKey, so it has an overload of its own.
template <typename T>
concept ConvertsToAll = std::is_convertible_v<const T&, WholeKey<int>>;

// An argument with a std::string for each text, or else the argument itself.
template <typename Given>
using AsOwned = std::conditional_t<std::is_same_v<OwnedKey<Given>, std::remove_cvref_t<Given>>,
                                   Given&&, OwnedKey<Given>>;

// Takes one value that converts to the key. Braces forbid a narrowing conversion, and the
// constructor of a pair does not, so a number in a key needs this too.
template <typename Key>
struct ConvertedKey {
  static constexpr bool kHasText = true;
  ConvertedKey() requires std::default_initializable<Key> : key() {}
  template <typename Given>
  requires std::is_convertible_v<AsOwned<Given>, Key> ConvertedKey(Given&& given)
      : key(converted(std::forward<Given>(given))) {}
  explicit ConvertedKey(std::in_place_t /*unused*/, Key made) : key(std::move(made)) {}
  Key key;

 private:
  template <typename Given>
  static Key converted(Given&& given) {
    if constexpr (std::is_reference_v<AsOwned<Given>>)
      return std::forward<Given>(given);
    else
      return owned(given);
  }
};

template <>
struct WholeKey<std::string> : ConvertedKey<std::string> {
  using ConvertedKey::ConvertedKey;
  WholeKey(const char* text, std::size_t size) : ConvertedKey(std::string(text, size)) {}
};
template <HasText T>
struct WholeKey<std::optional<T>> : ConvertedKey<std::optional<T>> {
  using ConvertedKey<std::optional<T>>::ConvertedKey;
};
template <HasText T>
struct WholeKey<std::vector<T>> : ConvertedKey<std::vector<T>> {
  using ConvertedKey<std::vector<T>>::ConvertedKey;
  WholeKey(std::initializer_list<WholeKey<T>> elements) {
    for (const WholeKey<T>& one : elements) this->key.push_back(one.key);
  }
};

template <typename Part>
using PartOfWholeKey =
    std::conditional_t<HasText<Part>, WholeKey<Part>,
                       std::conditional_t<std::is_arithmetic_v<Part>, ConvertedKey<Part>, Part>>;

template <typename Key, typename... Parts>
struct WholeParts : ConvertedKey<Key> {
  static constexpr bool kHasText = (HasText<Parts> || ...) && !(std::is_array_v<Parts> || ...);
  using ConvertedKey<Key>::ConvertedKey;
  WholeParts(PartOfWholeKey<Parts>... parts) requires kHasText
      : ConvertedKey<Key>(std::in_place, Key{taken<Parts>(std::move(parts))...}) {}

 private:
  template <typename Part>
  static auto taken(PartOfWholeKey<Part> part) {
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
template <HasText T, std::size_t kSize>
struct WholeKey<std::array<T, kSize>>
    : decltype(whole_elements<T>(std::make_index_sequence<kSize>())) {
  using Elements = decltype(whole_elements<T>(std::make_index_sequence<kSize>()));
  using Elements::Elements;
};

template <typename Key, typename... Members>
WholeParts<Key, Members...> whole_members(std::tuple<const Members&...>);
template <typename Key>
using WholeMembers = decltype(whole_members<Key>(members_of(std::declval<const Key&>())));
template <typename Key>
requires WholeMembers<Key>::kHasText struct WholeKey<Key> : WholeMembers<Key> {
  using Members = WholeMembers<Key>;
  using Members::Members;
};

// NOLINTEND(*-explicit-*,*-forwarding-*)

}  // namespace varve::detail
