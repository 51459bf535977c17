// Compares keys with their leading parts, for equal_to() and starting_with().
#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/key_order.h"
#include "varve/detail/owned_key.h"

namespace varve::detail {

// A key that is no pair and no tuple has one part.
template <std::size_t kPart, typename Key>
const auto& part_of_key(const Key& key) {
  if constexpr (requires { std::tuple_size<Key>::value; }) {
    return std::get<kPart>(key);
  } else {
    static_assert(kPart == 0, "the key has fewer parts");
    return key;
  }
}

// Returns a function that is negative for the keys before those with these leading parts, and
// positive for the keys after them. With `kIsPrefix` the last part is the beginning of a text.
template <typename Key, bool kIsPrefix, std::size_t kPart = 0, typename Given, typename... Rest>
auto order_to(const Given& given, const Rest&... rest) {
  using Part = std::remove_cvref_t<decltype(part_of_key<kPart>(std::declval<const Key&>()))>;
  const auto wanted = static_cast<Part>(Owned<std::decay_t<const Given&>>::of(given));
  auto order = [wanted](const auto& key) {
    const auto& part = part_of_key<kPart>(key);
    using Held [[maybe_unused]] = std::remove_cvref_t<decltype(part)>;  // Part, or its TreeKey
    if constexpr (kIsPrefix && sizeof...(Rest) == 0)
      return part.compare(0, wanted.size(), wanted);
    else
      return static_cast<int>(detail::key_less<Held>(wanted, part)) -
             static_cast<int>(detail::key_less<Held>(part, wanted));
  };
  if constexpr (sizeof...(Rest) == 0) {
    return order;
  } else {
    return [order, later = order_to<Key, kIsPrefix, kPart + 1>(rest...)](const auto& key) {
      const int first = order(key);
      return first != 0 ? first : later(key);
    };
  }
}

}  // namespace varve::detail
