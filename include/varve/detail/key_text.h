// Reads the key of a map from a text that a person has typed, and writes such a text.
#pragma once

#include <array>
#include <charconv>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

namespace varve::detail {

template <typename Key>
concept HasSomeParts = (std::tuple_size<Key>::value > 0) && requires(Key& key) {
  std::get<0>(key);
};

// Reads an integer, a std::string, or a pair or tuple of them with "/" between the parts. Returns
// false for another text, and for keys of all other types.
template <typename Key>
bool read_key(std::string_view text, Key& key) {
  if constexpr (std::is_same_v<Key, std::string>) {
    key = text;
    return true;
  } else if constexpr (requires { std::from_chars(text.data(), text.data(), key); }) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), key);
    return error == std::errc() && end == text.data() + text.size();
  } else if constexpr (HasSomeParts<Key>) {
    std::size_t parts_left = std::tuple_size_v<Key>;
    const auto read_part = [&](auto& part) {
      if (--parts_left == 0) return read_key(text, part);
      const std::size_t slash = text.find('/');
      if (slash == text.npos || !read_key(text.substr(0, slash), part)) return false;
      text.remove_prefix(slash + 1);
      return true;
    };
    return std::apply([&](auto&... parts) { return (read_part(parts) && ...); }, key);
  } else {
    return false;
  }
}

// The inverse of read_key(). A part of another type is "?".
template <typename Key>
std::string key_as_text(const Key& key) {
  if constexpr (std::is_same_v<Key, std::string>) {
    return key;
  } else if constexpr (std::is_arithmetic_v<Key> && sizeof(Key) <= sizeof(double)) {
    std::array<char, 32> digits{};
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), +key).ptr};
  } else if constexpr (HasSomeParts<Key>) {
    const auto join = [](const auto&... parts) {
      return (... + (detail::key_as_text(parts) + '/'));
    };
    std::string text = std::apply(join, key);
    text.pop_back();
    return text;
  } else {
    return "?";
  }
}

}  // namespace varve::detail
