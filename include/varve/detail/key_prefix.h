// Narrows a range to the keys with some leading parts, for equal_to() and starting_with().
#pragma once

#include <cstddef>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/key_numbers.h"
#include "varve/detail/key_object.h"
#include "varve/detail/key_order.h"
#include "varve/detail/owned_key.h"
#include "varve/detail/plain_key.h"
#include "varve/detail/range_state.h"

namespace varve::detail {

template <std::size_t kPart, typename Key>
const auto& part_of_key(const Key& key) {
  if constexpr (HasParts<Key>)
    return std::get<kPart>(key);
  else
    return key;
}
template <typename Key, std::size_t kPart>
struct PartOfKey : std::type_identity<Key> {};
template <HasParts Key, std::size_t kPart>
struct PartOfKey<Key, kPart> : std::remove_cvref<std::tuple_element_t<kPart, Key>> {};

template <typename Given, typename Part>
concept ConvertsToPart = requires { static_cast<Part>(std::declval<OwnedKey<Given>>()); };
template <typename Part, typename Given>
Part as_part(const Given& given) {
  return static_cast<Part>(Owned<std::decay_t<const Given&>>::of(given));
}

// Leading parts of a key that is an object. With `kIsPrefix` the last part begins a text.
template <typename Key, bool kIsPrefix, typename... Parts>
struct LeadingParts {
  using Wanted = std::tuple<Parts...>;

  // Negative for the keys before those with these parts, and positive for the keys after them.
  template <std::size_t kPart = 0>
  static int order(const void* key, const void* parts) {
    const auto& part = detail::part_of_key<kPart>(*static_cast<const Key*>(key));
    const auto& wanted = std::get<kPart>(*static_cast<const Wanted*>(parts));
    constexpr bool kIsLast = kPart + 1 == sizeof...(Parts);
    if constexpr (kIsPrefix && kIsLast) {
      return part.compare(0, wanted.size(), wanted);
    } else {
      if (detail::key_less(part, wanted)) return -1;
      if (detail::key_less(wanted, part)) return 1;
      if constexpr (!kIsLast) return order<kPart + 1>(key, parts);
      return 0;
    }
  }
  static bool is_below(const void* key, const void* parts) { return order(key, parts) < 0; }
  static bool is_above(const void* key, const void* parts) { return order(key, parts) > 0; }

  static constexpr ObjectType kType = [] {
    ObjectType made = KeptObject<Wanted>::type();
    made.is_below = is_below;
    made.is_above = is_above;
    return made;
  }();
};

template <typename Part, typename Given>
void match_plain_part(RangeState& range, const Given& given, bool is_prefix) {
  KeyParts parts;
  if constexpr (std::is_same_v<OwnedKey<Given>, Part>) {
    detail::add_plain(parts, given);
    range.match(parts, is_prefix);
  } else if constexpr (std::is_same_v<Part, std::string> && CharPointer<std::decay_t<Given>>) {
    detail::match_plain_part<Part>(range, std::string_view(given), is_prefix);
  } else if (detail::part_can_hold<Part>(given)) {
    detail::match_plain_part<Part>(range, detail::as_part<Part>(given), is_prefix);
  } else {
    range.match_nothing();
  }
}

template <typename Key, bool kIsPrefix, typename Indexes, typename... Givens>
struct Match;

template <typename Key, bool kIsPrefix, std::size_t... kIndex, typename... Givens>
struct Match<Key, kIsPrefix, std::index_sequence<kIndex...>, Givens...> {
  static constexpr std::size_t kLast = sizeof...(Givens) - 1;
  template <std::size_t kPart>
  using Part = typename PartOfKey<Key, kPart>::type;

  static constexpr bool converts() { return (ConvertsToPart<Givens, Part<kIndex>> && ...); }
  static constexpr bool ends_with_text() {
    return !kIsPrefix || requires(const Part<kLast>& text) { text.compare(0, text.size(), text); };
  }

  static void narrow(RangeState& range, const Givens&... givens) {
    if constexpr (PlainKey<Key>) {
      (match_plain_part<Part<kIndex>>(range, givens, kIsPrefix && kIndex == kLast), ...);
    } else if ((detail::part_can_hold<Part<kIndex>>(givens) && ...)) {
      using Leading = LeadingParts<Key, kIsPrefix, Part<kIndex>...>;
      const typename Leading::Wanted wanted(detail::as_part<Part<kIndex>>(givens)...);
      KeyParts parts;
      parts.add_object(&wanted, Leading::kType);
      range.match(parts, false);
    } else {
      range.match_nothing();
    }
  }
};

// After a failed check the compiler sees no further code, so it prints no further error. The parts
// stay out of the caller's frame, because a program may recurse in its loop.
template <typename Key, bool kIsPrefix, typename... Givens>
[[gnu::noinline]] void narrow_to(RangeState& range, const Givens&... givens) {
  constexpr bool kHasTheseParts =
      sizeof...(Givens) >= 1 && sizeof...(Givens) <= kLeadingPartsMax<Key>;
  static_assert(kHasTheseParts,
                "pass the leading parts of the key: at least one, and no more than the key has");
  if constexpr (kHasTheseParts) {
    using Wanted = Match<Key, kIsPrefix, std::index_sequence_for<Givens...>, Givens...>;
    static_assert(Wanted::converts(),
                  "pass each part in the type that the key function returns for it: a text for a "
                  "text, and a number for a number");
    static_assert(Wanted::ends_with_text(),
                  "starting_with() must end with a text: use equal_to() for other parts");
    if constexpr (Wanted::converts() && Wanted::ends_with_text()) Wanted::narrow(range, givens...);
  }
}

}  // namespace varve::detail
