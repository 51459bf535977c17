// Tells whether a key can hold the numbers that a caller gives for it.
#pragma once

#include <cstddef>
#include <limits>
#include <tuple>
#include <type_traits>
#include <utility>

namespace varve::detail {

template <typename Key>
concept HasParts = requires { std::tuple_size<Key>::value; };

// A key that is no pair and no tuple has one part.
template <typename Key>
inline constexpr std::size_t kLeadingPartsMax = 1;
template <HasParts Key>
inline constexpr std::size_t kLeadingPartsMax<Key> = std::tuple_size<Key>::value;

// A bool and a char are no numbers here: they convert as they always do.
template <typename T>
concept WholeNumber = std::is_integral_v<T> && !std::is_same_v<T, bool> && !std::is_same_v<T, char>;

// False for a number that a conversion to Part would change into another whole number.
template <typename Part, typename Given>
bool part_can_hold([[maybe_unused]] const Given& given) {
  if constexpr (std::is_same_v<Part, Given>) {  // NOLINT(*-branch-clone): it ends the recursion
    return true;
  } else if constexpr (std::is_enum_v<Part>) {
    return detail::part_can_hold<std::underlying_type_t<Part>>(given);
  } else if constexpr (WholeNumber<Part> && std::is_enum_v<Given>) {
    return detail::part_can_hold<Part>(static_cast<std::underlying_type_t<Given>>(given));
  } else if constexpr (WholeNumber<Part> && WholeNumber<Given>) {
    const auto held = static_cast<Part>(given);
    return static_cast<Given>(held) == given && (held > 0) == (given > 0);
  } else if constexpr (WholeNumber<Part> && std::is_floating_point_v<Given>) {
    using Limits = std::numeric_limits<Part>;
    constexpr Part kHalfOfEnd = (Limits::max() / 2) + 1;  // each float holds a power of two
    if (!(given >= static_cast<Given>(Limits::min()) && given < 2 * static_cast<Given>(kHalfOfEnd)))
      return false;
    const auto whole = static_cast<Given>(static_cast<Part>(given));
    return whole <= given && whole >= given;  // == would give a warning
  } else if constexpr (requires {
                         requires HasParts<Part> && HasParts<Given>;
                         requires kLeadingPartsMax<Part> == kLeadingPartsMax<Given>;
                         std::get<0>(given);
                       }) {
    return [&]<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
      return (part_can_hold<std::tuple_element_t<kIndex, Part>>(std::get<kIndex>(given)) && ...);
    }(std::make_index_sequence<kLeadingPartsMax<Part>>());
  } else {
    return true;
  }
}

}  // namespace varve::detail
