// The members of a small plain struct, as a tuple of references.
#pragma once

#include <cstddef>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "varve/detail/owned_key.h"

namespace varve::detail {

template <typename Derived>
struct AnyBaseOf {
  template <typename T>
    requires(std::is_base_of_v<T, Derived> && !std::is_same_v<T, Derived>)
  operator T() const;
};

// Only the compiler's own name of a type shows that the type has no name.
template <typename T>
constexpr bool is_unnamed_struct() {
  constexpr std::string_view kName = __PRETTY_FUNCTION__;
  for (const std::string_view mark :
       {"<unnamed struct>", "<unnamed class>", "(anonymous struct ", "(anonymous class "})
    if (kName.find(mark) != std::string_view::npos) return true;
  return false;
}

// A structured binding does not compile for a struct with an anonymous member.
struct AnonymousMember {
  template <typename T>
    requires(std::is_union_v<T> || is_unnamed_struct<T>())
  operator T() const;
};

// 0: the members cannot be counted safely, or one may have no name. A member may take only braces,
// or only a value. Parentheses, unlike braces, do not reach into an array.
template <typename T, typename... Before>
constexpr std::size_t member_count() {
  constexpr bool kIsPlain =
      std::is_class_v<T> && std::is_aggregate_v<T> && !requires { T{AnyBaseOf<T>()}; };
  constexpr bool kMayBeAnonymous = requires { T(Before()..., AnonymousMember()); };
  constexpr bool kTakesBraces = requires { T{Before()..., {}}; };
  constexpr bool kTakesValue = requires { T{Before()..., AnyMember()}; };
  constexpr bool kTakesAll = requires { T(Before()...); };
  if constexpr (!kIsPlain || kMayBeAnonymous || sizeof...(Before) > 6)
    return 0;
  else if constexpr (kTakesBraces || kTakesValue)
    return member_count<T, Before..., AnyMember>();
  else
    return kTakesAll ? sizeof...(Before) : 0;
}

// Returns nothing unless the struct has two to six members.
template <typename T>
auto members_of([[maybe_unused]] const T& whole) {
  constexpr std::size_t kCount = member_count<T>();
  if constexpr (kCount == 2) {
    const auto& [a, b] = whole;
    return std::tie(a, b);
  } else if constexpr (kCount == 3) {
    const auto& [a, b, c] = whole;
    return std::tie(a, b, c);
  } else if constexpr (kCount == 4) {
    const auto& [a, b, c, d] = whole;
    return std::tie(a, b, c, d);
  } else if constexpr (kCount == 5) {
    const auto& [a, b, c, d, e] = whole;
    return std::tie(a, b, c, d, e);
  } else if constexpr (kCount == 6) {
    const auto& [a, b, c, d, e, f] = whole;
    return std::tie(a, b, c, d, e, f);
  }
}

}  // namespace varve::detail
