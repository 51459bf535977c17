// A key as a caller names it. Cap'n Proto's own conversion to a std::string ends at the first zero
// byte, also within braces: erase({entry.getParent(), entry.getName()}). And C++ truncates a number
// that is too wide for the key. So each function that takes a key with a text or a whole number has
// an overload for a WholeKey, which the compiler prefers. A plain key points to the caller's texts,
// so it allocates nothing, and lasts only as long as the call.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "varve/detail/key_numbers.h"
#include "varve/detail/members_of.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/plain_key.h"

namespace varve::detail {

// NOLINTBEGIN(*-explicit-*,*-forwarding-*): all of these are conversions of arguments

template <typename Key>
struct WholeKey {
  static constexpr bool kHasText = false;
};
template <typename Key>
concept HasText = WholeKey<Key>::kHasText;
template <typename Key>
concept TakenWhole = HasText<Key> || WholeNumber<Key> || (PlainKey<Key> && HasParts<Key>);

// The compiler prefers its own conversion of a number to any other, so such a key has no overload
// that takes the key itself.
template <typename Key>
concept NoWholeNumber = !WholeNumber<Key>;

// An argument with a std::string for each text, or else the argument itself.
template <typename Given>
using AsOwned = std::conditional_t<std::is_same_v<OwnedKey<Given>, std::remove_cvref_t<Given>>,
                                   Given&&, OwnedKey<Given>>;

template <typename Given, typename Key>
concept NamesKey = std::is_convertible_v<Given, Key> || std::is_convertible_v<AsOwned<Given>, Key>;

// A constructor takes a scalar by value. A reference could not bind a bit-field, and would make a
// lambda capture a constant.
template <typename Given>
concept ScalarArgument = std::is_scalar_v<std::decay_t<Given>>;

// Takes one value that converts to the key.
template <typename Key>
class ConvertedKey {
 public:
  static constexpr bool kHasText = true;

  ConvertedKey()
    requires std::default_initializable<Key>
  {
    keep(Key());
  }
  template <ScalarArgument Given>
    requires std::is_convertible_v<Given, Key>
  ConvertedKey(Given given) {
    if constexpr (std::is_same_v<Key, std::string> && CharPointer<Given>)
      detail::add_plain(parts, std::string_view(given));
    else if constexpr (WholeNumber<Key>)
      keep(static_cast<Key>(given));
    else
      keep(given);
    parts.is_truncated = !detail::part_can_hold<Key>(given);
  }
  template <typename Given>
    requires(!ScalarArgument<Given> && std::is_convertible_v<AsOwned<Given>, Key>)
  ConvertedKey(Given&& given) {
    parts.is_truncated = !detail::part_can_hold<Key>(given);
    if constexpr (PlainKey<Key> && std::is_same_v<OwnedKey<Given>, Key>)
      detail::add_plain(parts, given);
    else if constexpr (std::is_reference_v<AsOwned<Given>>)
      keep(std::forward<Given>(given));
    else
      keep(owned(given));
  }
  ConvertedKey(const ConvertedKey&) = delete;
  ~ConvertedKey() {
    if (is_kept_) kept_.~Key();
  }

  Key whole() const {
    unsigned next = 0;
    if constexpr (PlainKey<Key>)
      return detail::plain_key_of<Key>(parts, next);
    else
      return kept_;
  }

  KeyParts parts;

 protected:
  // A derived class fills the key. No argument converts to a tag, not even a pair of braces.
  struct Unfilled {
    explicit Unfilled(int /*unused*/) {}
  };
  explicit ConvertedKey(Unfilled /*unused*/) {}
  void keep(Key key) {
    ::new (static_cast<void*>(__builtin_addressof(kept_))) Key(std::move(key));
    is_kept_ = true;
    detail::add_key(parts, kept_);
  }

 private:
  union {
    Key kept_;
  };
  bool is_kept_ = false;
};

template <WholeNumber Number>
struct WholeKey<Number> : ConvertedKey<Number> {
  static constexpr bool kHasText = false;
  using ConvertedKey<Number>::ConvertedKey;
};
template <>
struct WholeKey<std::string> : ConvertedKey<std::string> {
  using ConvertedKey::ConvertedKey;
  WholeKey(const char* text, std::size_t size) : ConvertedKey(Unfilled(0)) {
    parts.add_text(text, size);
  }
};
template <HasText T>
struct WholeKey<std::optional<T>> : ConvertedKey<std::optional<T>> {
  using ConvertedKey<std::optional<T>>::ConvertedKey;
};
template <HasText T>
struct WholeKey<std::vector<T>> : ConvertedKey<std::vector<T>> {
  using ConvertedKey<std::vector<T>>::ConvertedKey;
  WholeKey(std::initializer_list<WholeKey<T>> elements)
      : ConvertedKey<std::vector<T>>(typename WholeKey::Unfilled(0)) {
    std::vector<T> all;
    for (const WholeKey<T>& one : elements) all.push_back(one.whole());
    this->keep(std::move(all));
  }
};

// Braces forbid a narrowing conversion, and the constructor of a pair does not.
template <typename Number>
struct ConvertedNumber {
  ConvertedNumber() = default;
  template <ScalarArgument Given>
    requires std::is_convertible_v<Given, Number>
  ConvertedNumber(Given given)
      : value(static_cast<Number>(given)), is_truncated(!detail::part_can_hold<Number>(given)) {}
  template <typename Given>
    requires(!ScalarArgument<Given> && std::is_convertible_v<Given, Number>)
  ConvertedNumber(Given&& given) : value(std::forward<Given>(given)) {}
  Number value{};
  bool is_truncated = false;
};

// The argument with a text is a temporary of the caller, so it outlives the whole key.
template <typename Part>
using PartOfWholeKey =
    std::conditional_t<std::is_arithmetic_v<Part>, ConvertedNumber<Part>,
                       std::conditional_t<TakenWhole<Part>, const WholeKey<Part>&, Part>>;

template <typename Key, typename... Parts>
struct WholeParts : ConvertedKey<Key> {
  static constexpr bool kHasText = (HasText<Parts> || ...) && !(std::is_array_v<Parts> || ...);
  using ConvertedKey<Key>::ConvertedKey;
  WholeParts(PartOfWholeKey<Parts>... given)
    requires(kHasText || PlainKey<Key>)
      : ConvertedKey<Key>(typename WholeParts::Unfilled(0)) {
    if constexpr (PlainKey<Key>)
      (add<Parts>(given), ...);
    else
      this->keep(Key{taken<Parts>(given)...});
    this->parts.is_truncated = (truncates<Parts>(given) || ...);
  }

 private:
  template <typename Part>
  static bool truncates([[maybe_unused]] const PartOfWholeKey<Part>& part) {
    if constexpr (std::is_arithmetic_v<Part>)
      return part.is_truncated;
    else if constexpr (TakenWhole<Part>)
      return part.parts.is_truncated;
    else
      return false;
  }
  template <typename Part>
  void add(const PartOfWholeKey<Part>& part) {
    if constexpr (TakenWhole<Part> && !std::is_arithmetic_v<Part>)
      this->parts.append(part.parts);
    else
      detail::add_plain(this->parts, taken<Part>(part));
  }
  template <typename Part>
  static Part taken(const PartOfWholeKey<Part>& part) {
    if constexpr (std::is_arithmetic_v<Part>)
      return part.value;
    else if constexpr (TakenWhole<Part>)
      return part.whole();
    else
      return part;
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
  requires(!std::is_trivially_destructible_v<Key> && WholeMembers<Key>::kHasText)
struct WholeKey<Key> : WholeMembers<Key> {
  using Members = WholeMembers<Key>;
  using Members::Members;
};

// NOLINTEND(*-explicit-*,*-forwarding-*)

}  // namespace varve::detail
