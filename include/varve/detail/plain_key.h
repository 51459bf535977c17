// Takes the key of a RecordMap or a RecordIndex apart.
//
// A plain key has numbers, enums of Cap'n Proto and texts, in pairs and tuples. A program cannot
// give such a key an order of its own, so the library orders its parts. Any other key is an object.
#pragma once

#include <capnp/common.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/detail/key_object.h"
#include "varve/detail/key_parts.h"
#include "varve/detail/owned_key.h"

namespace varve::detail {

// The key of a RecordValue.
enum class OnlyKey : std::uint8_t {};

template <typename Key>
concept NumberKey =
    (std::is_arithmetic_v<Key> && sizeof(Key) <= sizeof(std::uint64_t)) ||
    std::is_same_v<Key, OnlyKey> || requires { capnp::schemas::EnumInfo<Key>::typeId; };

// The count of a key that is not plain is above each limit.
template <typename Key>
inline constexpr unsigned kPlainParts =
    NumberKey<Key> || std::is_same_v<Key, std::string> ? 1 : 1000;
template <typename First, typename Second>
inline constexpr unsigned kPlainParts<std::pair<First, Second>> =
    kPlainParts<First> + kPlainParts<Second>;
template <typename First, typename... Others>
inline constexpr unsigned kPlainParts<std::tuple<First, Others...>> =
    (kPlainParts<First> + ... + kPlainParts<Others>);

template <typename Key>
concept PlainKey = kPlainParts<Key> <= KeyParts::kOfKeyMax;

// A plain key spares the compiler the search for views.
template <typename Key>
inline constexpr bool kIsOwningKey = owns_its_bytes<Key>();
template <PlainKey Key>
inline constexpr bool kIsOwningKey<Key> = true;

// `given` is a plain key, whose texts may be of any kind. The parts point to these texts.
template <typename Given>
void add_plain(KeyParts& parts, const Given& given);

template <typename Given, std::size_t... kIndex>
void add_plain_tuple(KeyParts& parts, const Given& given, std::index_sequence<kIndex...>) {
  (detail::add_plain(parts, std::get<kIndex>(given)), ...);
}

template <typename Given>
void add_plain(KeyParts& parts, const Given& given) {
  if constexpr (std::is_floating_point_v<Given>) {
    parts.add_float(given, sizeof(Given));
  } else if constexpr (std::is_signed_v<Given>) {
    parts.add_signed(given, sizeof(Given));
  } else if constexpr (NumberKey<Given>) {
    parts.add_unsigned(static_cast<std::uint64_t>(given), sizeof(Given));
  } else if constexpr (std::is_same_v<Given, std::string> ||
                       std::is_same_v<Given, std::string_view>) {
    parts.add_text(given.data(), given.size());
  } else if constexpr (AnyText<Given>) {
    parts.add_text(given.begin(), given.size());
  } else if constexpr (requires { given.first; }) {
    detail::add_plain(parts, given.first);
    detail::add_plain(parts, given.second);
  } else {
    detail::add_plain_tuple(parts, given, std::make_index_sequence<std::tuple_size_v<Given>>());
  }
}

template <typename Key>
void add_key(KeyParts& parts, const Key& key) {
  if constexpr (PlainKey<Key>)
    detail::add_plain(parts, key);
  else
    parts.add_object(__builtin_addressof(key), kObjectType<Key>);
}

// The parts are valid as long as the key.
template <typename Key>
KeyParts parts_of_key(const Key& key) {
  KeyParts parts;
  detail::add_key(parts, key);
  return parts;
}

// The same for an entry of an index: its own key, and that of the map.
template <typename Own, typename OfMap>
KeyParts parts_of_entry(const std::pair<Own, OfMap>& entry) {
  KeyParts parts;
  detail::add_key(parts, entry.first);
  detail::add_key(parts, entry.second);
  return parts;
}

// Shows the kinds and sizes of the parts, for a TreeLayout.
template <typename Key>
KeyParts sample_of_key() {
  KeyParts parts;
  if constexpr (PlainKey<Key>)
    detail::add_plain(parts, Key());
  else
    parts.add_object(nullptr, kObjectType<Key>);
  return parts;
}

// The inverse of add_plain(). It takes the parts from `next` on.
template <typename Key>
Key plain_key_of(const KeyParts& parts, unsigned& next) {
  if constexpr (std::is_floating_point_v<Key>) {
    return static_cast<Key>(parts.parts[next++].as_float());
  } else if constexpr (std::is_signed_v<Key>) {
    return static_cast<Key>(parts.parts[next++].as_signed());
  } else if constexpr (NumberKey<Key>) {
    return static_cast<Key>(parts.parts[next++].number);
  } else if constexpr (std::is_same_v<Key, std::string>) {
    const KeyPart& text = parts.parts[next++];
    return {static_cast<const char*>(text.address), text.bytes};
  } else {
    return [&]<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
      return Key{plain_key_of<std::tuple_element_t<kIndex, Key>>(parts, next)...};
    }(std::make_index_sequence<std::tuple_size_v<Key>>());
  }
}

}  // namespace varve::detail
