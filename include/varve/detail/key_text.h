// Reads the key of a map from a text that a person has typed.
#pragma once

#include <charconv>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

namespace varve::detail {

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
  } else if constexpr (requires { std::tuple_size<Key>::value, std::get<0>(key); }) {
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

}  // namespace varve::detail
