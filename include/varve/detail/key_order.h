// The order of the keys of maps and indexes. It is that of <, made total: each NaN is equal to each
// other one, and above all numbers. 0.0 and -0.0 are equal.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <concepts>
#include <cstddef>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/detail/members_of.h"

namespace varve::detail {

template <typename Key>
concept MayHaveNan = requires(const Key& key) {
  { key <=> key } -> std::same_as<std::partial_ordering>;
};

template <typename Key>
bool has_nan(const Key& key) {
  if constexpr (MayHaveNan<Key>)
    return !std::is_eq(key <=> key);  // NOLINT(misc-redundant-expression)
  else
    return false;
}

template <typename Key>
struct TotalOrder;

template <typename Key>
bool key_less(const Key& one, const Key& other) {
  if constexpr (MayHaveNan<Key>)
    return TotalOrder<Key>::less(one, other);
  else
    return one < other;
}

struct KeyLess {
  template <typename Key>
  bool operator()(const Key& one, const Key& other) const {
    return detail::key_less(one, other);
  }
};

struct OrderByParts {
  template <std::size_t kPart = 0, typename Key>
  static bool less(const Key& one, const Key& other) {
    if constexpr (kPart == std::tuple_size_v<Key>) {
      return false;
    } else {
      if (detail::key_less(std::get<kPart>(one), std::get<kPart>(other))) return true;
      if (detail::key_less(std::get<kPart>(other), std::get<kPart>(one))) return false;
      return less<kPart + 1>(one, other);
    }
  }
};
struct OrderByElements {
  template <typename Key>
  static bool less(const Key& one, const Key& other) {
    return std::ranges::lexicographical_compare(one, other, KeyLess());
  }
};

// A number, or a type of the program. That type may compare its members in any order, so its keys
// with a NaN come after all others.
template <typename Key>
struct TotalOrder {
  static bool less(const Key& one, const Key& other) {
    if (!detail::has_nan(one)) return detail::has_nan(other) || one < other;
    if (!detail::has_nan(other)) return false;
    if constexpr (requires { detail::members_of(one) < detail::members_of(other); })
      return OrderByParts::less(detail::members_of(one), detail::members_of(other));
    else
      return one < other;
  }
};
template <typename First, typename Second>
struct TotalOrder<std::pair<First, Second>> : OrderByParts {};
template <typename... Parts>
struct TotalOrder<std::tuple<Parts...>> : OrderByParts {};
template <typename T, std::size_t kSize>
struct TotalOrder<std::array<T, kSize>> : OrderByElements {};
template <typename T>
struct TotalOrder<std::vector<T>> : OrderByElements {};
template <typename T>
struct TotalOrder<std::optional<T>> {
  static bool less(const std::optional<T>& one, const std::optional<T>& other) {
    return other && (!one || detail::key_less(*one, *other));
  }
};

}  // namespace varve::detail
