// The key of a map outlives the record that it was read from. So it must own its bytes.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace varve::detail {

// A text that becomes a std::string as a key: Text::Reader, kj::String, or a program's type like
// them. It may own its bytes. A type with a destructor that can be copied is a key by itself.
template <typename T>
concept AnyText = std::is_same_v<T, std::string_view> || requires(const T& text) {
  text.cStr();
  text.begin();
  text.size();
  requires std::is_trivially_destructible_v<T> || !std::is_copy_constructible_v<T>;
};

template <typename T>
concept CharPointer = std::is_same_v<T, const char*> || std::is_same_v<T, char*>;

// A pointer, a span, a std::string_view, or a reader of Cap'n Proto.
template <typename T>
concept KnownView = std::is_pointer_v<T> || std::ranges::borrowed_range<T> ||
                    std::derived_from<T, typename T::Reads::Reader>;

// A text without a destructor has its bytes within itself, or points to them.
template <typename T>
concept PlainText = std::is_trivially_destructible_v<T> && requires(const T& text) { text.cStr(); };

// Cap'n Proto's own conversion to a std::string ends at the first zero byte.
template <typename Text>
std::string whole_text(const Text& text) {
  return {text.begin(), text.size()};
}

// Owned<T>::Type is T with a std::string for each text, also within pairs, tuples and arrays.
template <typename T>
struct Owned {
  using Type = T;
  static Type of(T value) { return value; }
};
template <AnyText T>
struct Owned<T> {
  using Type = std::string;
  static Type of(const T& text) { return whole_text(text); }
};
template <typename T>
using OwnedKey = typename Owned<std::decay_t<const std::remove_reference_t<T>>>::Type;

template <typename T>
OwnedKey<T> owned(T&& value) {
  if constexpr (std::is_same_v<T, OwnedKey<T>>)
    return std::forward<T>(value);
  else
    return Owned<std::decay_t<const std::remove_reference_t<T>>>::of(std::forward<T>(value));
}
template <typename Parts>
struct OwnedParts {
  using Type = Parts;
  template <typename Given>
  static Type of(const Given& given) {
    return std::apply([](const auto&... parts) { return Type{owned(parts)...}; }, given);
  }
};
template <typename First, typename Second>
struct Owned<std::pair<First, Second>> : OwnedParts<std::pair<OwnedKey<First>, OwnedKey<Second>>> {
};
template <typename... Parts>
struct Owned<std::tuple<Parts...>> : OwnedParts<std::tuple<OwnedKey<Parts>...>> {};
template <typename T, std::size_t kSize>
struct Owned<std::array<T, kSize>> : OwnedParts<std::array<OwnedKey<T>, kSize>> {};

// False when a view is found in T: in the containers below, or among the first members of a plain
// struct. The members of a class with constructors cannot be seen, so a PlainText of that kind,
// such as kj::StringPtr, is refused where Owned cannot replace it.
template <typename T>
constexpr bool owns_its_bytes();

struct AnyMember {
  template <typename T>
  operator T() const;
};
struct ViewMember {
  template <typename T>
    requires(!owns_its_bytes<T>())
  operator T() const;
  // Without this one, the compiler would try the members of T.
  template <typename T>
    requires(owns_its_bytes<T>())
  operator T() const = delete;
};

// `Before`: an AnyMember for each member that was looked at.
template <typename T, typename... Before>
constexpr bool has_view_member() {
  constexpr std::size_t kMembersMax = 16;
  if constexpr (sizeof...(Before) == kMembersMax || !requires { T{Before()..., AnyMember()}; }) {
    return false;
  } else {
    return requires { T{Before()..., ViewMember()}; } || has_view_member<T, Before..., AnyMember>();
  }
}

template <typename T>
struct PartsOwn : std::bool_constant<!PlainText<T>> {};
template <typename First, typename Second>
struct PartsOwn<std::pair<First, Second>>
    : std::bool_constant<owns_its_bytes<First>() && owns_its_bytes<Second>()> {};
template <typename... Parts>
struct PartsOwn<std::tuple<Parts...>> : std::bool_constant<(owns_its_bytes<Parts>() && ...)> {};
template <typename T>
struct PartsOwn<std::optional<T>> : std::bool_constant<owns_its_bytes<T>()> {};
template <typename T>
struct PartsOwn<std::vector<T>> : std::bool_constant<owns_its_bytes<T>()> {};

template <typename T>
constexpr bool owns_its_bytes() {
  if constexpr (KnownView<std::remove_cv_t<T>>) {
    return false;
  } else if constexpr (std::is_class_v<T> && std::is_aggregate_v<T>) {
    return !has_view_member<T>();
  } else {
    return PartsOwn<std::remove_cv_t<T>>::value;
  }
}

// The type is a view as a whole.
template <typename T>
concept AnyView = KnownView<T> || (PlainText<T> && !owns_its_bytes<T>());

}  // namespace varve::detail
