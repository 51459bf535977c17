// The texts in a key, as the tree of a RecordMap or a RecordIndex holds them. A leaf keeps no copy
// of a text that lies within its record (node_key.h).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "varve/types.h"

namespace varve::detail {

// A view of less than 4 GiB.
class TextKey {
 public:
  TextKey() = default;
  TextKey(const std::string& text) : TextKey(text.data(), text.size()) {}  // NOLINT(*-explicit-*)
  TextKey(std::string_view text) : TextKey(text.data(), text.size()) {}    // NOLINT(*-explicit-*)
  TextKey(const char* first, std::size_t size)
      : first_(first), size_(static_cast<std::uint32_t>(size)) {}

  // The same text within `record`, or else this one. The result depends only on the bytes of both.
  TextKey found_in(Bytes record) const;
  // The same for `copy`, which has the bytes of `record`. This text may point into `record`.
  TextKey found_in(Bytes copy, Bytes record) const;
  // Whether found_in() has found it. A node then points to the text, so the record must stay.
  bool is_in_record() const { return is_in_record_; }

  std::string_view text() const { return {first_, size_}; }
  int compare(std::size_t at, std::size_t count, std::string_view other) const {
    return text().compare(at, count, other);
  }
  bool operator==(const TextKey& other) const { return text() == other.text(); }
  std::strong_ordering operator<=>(const TextKey& other) const { return text() <=> other.text(); }

 private:
  TextKey at(Bytes record, std::size_t offset) const;

  const char* first_ = "";
  std::uint32_t size_ = 0;
  bool is_in_record_ = false;
};

// Whether Part is the key, or is within its pairs and tuples.
template <typename Key, typename Part>
inline constexpr bool kHasPart = std::is_same_v<Key, Part>;
template <typename First, typename Second, typename Part>
inline constexpr bool kHasPart<std::pair<First, Second>, Part> =
    kHasPart<First, Part> || kHasPart<Second, Part>;
template <typename... Parts, typename Part>
inline constexpr bool kHasPart<std::tuple<Parts...>, Part> = (kHasPart<Parts, Part> || ...);

template <typename Key>
concept HoldsText = kHasPart<Key, TextKey>;

// Returns the key with change(part) in the place of each Part.
template <typename Part, typename Key, typename Change>
auto with_each(const Key& key, const Change& change) {
  if constexpr (std::is_same_v<Key, Part>)
    return change(key);
  else if constexpr (!kHasPart<Key, Part>)
    return key;
  else if constexpr (requires { key.first; })
    return std::pair(detail::with_each<Part>(key.first, change),
                     detail::with_each<Part>(key.second, change));
  else
    return std::apply(
        [&](const auto&... parts) {
          return std::make_tuple(detail::with_each<Part>(parts, change)...);
        },
        key);
}

// The type that with_each() returns when it makes a To of each From.
template <typename Key, typename From, typename To>
using WithParts = decltype(detail::with_each<From>(std::declval<const Key&>(),
                                                   std::declval<To (*)(const From&)>()));

// Converts the key of a tree back to that of the program. Only a key with a text is copied.
template <typename Key>
const Key& given_key(const Key& key) {
  return key;
}
template <HoldsText Key>
auto given_key(const Key& key) {
  return with_each<TextKey>(key, [](const TextKey& part) { return std::string(part.text()); });
}

}  // namespace varve::detail
