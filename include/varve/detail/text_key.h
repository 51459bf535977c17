// The text key of a record, as the tree of a RecordMap holds it. A leaf keeps no copy of a key that
// lies within its record (node_key.h).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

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

  std::string_view text() const { return {first_, size_}; }
  int compare(std::size_t at, std::size_t count, std::string_view other) const {
    return text().compare(at, count, other);
  }
  std::strong_ordering operator<=>(const TextKey& other) const { return text() <=> other.text(); }

 private:
  const char* first_ = "";
  std::uint32_t size_ = 0;
};

// What the tree behind a RecordMap or a RecordIndex holds for a Key, which converts to it.
template <typename Key, typename Value = Bytes>
using TreeKey = std::conditional_t<std::is_same_v<Key, std::string> && std::is_same_v<Value, Bytes>,
                                   TextKey, Key>;

// Converts a TreeKey back to its Key. Only a text is copied.
template <typename Key>
const Key& given_key(const Key& key) {
  return key;
}
inline std::string given_key(const TextKey& key) {
  return std::string(key.text());
}

}  // namespace varve::detail
