// With Cap'n Proto 0.9, as Debian 12 has it, Varve's targets put this header before KJ's own.
//
// KJ expects the compiler to derive `pointer == text` from the member for `text == pointer`. A
// compiler must not do that for a class that declares operator!= too (P2468), so g++ 13 and later
// refuse even <capnp/blob.h>. A schema's generated source includes none of Varve's headers, so only
// the include path can add the operators.
#pragma GCC system_header

#include_next <kj/string.h>

// No #pragma once: for the linter this file is the source, and #include_next first finds it again.
#if __cplusplus >= 202002L && !defined(VARVE_KJ_0_9_STRING_H)
#define VARVE_KJ_0_9_STRING_H

#include <concepts>

namespace kj {

template <typename T>
concept ComparesWithAnyText = std::derived_from<T, StringPtr> || std::same_as<T, String>;

// capnp::Text::Builder has no name yet, and is the only text that derives from DisallowConstCopy.
template <typename Left, typename Right>
concept LacksTextComparison =
    std::convertible_to<const Left&, StringPtr> && std::convertible_to<const Right&, StringPtr> &&
    !ComparesWithAnyText<Left> &&
    (ComparesWithAnyText<Right> || std::derived_from<Left, DisallowConstCopy>);

template <typename Left, typename Right>
bool operator==(const Left& left, const Right& right)
  requires LacksTextComparison<Left, Right>
{
  const StringPtr text = left;
  return text.operator==(right);
}
template <typename Left, typename Right>
bool operator!=(const Left& left, const Right& right)
  requires LacksTextComparison<Left, Right>
{
  return !(left == right);
}

}  // namespace kj

#endif
