// Finds the bytes that no output escapes, so that a writer can copy them without a look at each.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace varve {

// The number of plain bytes at the start of `text`. A plain byte is printable ASCII, and has no
// meaning within a text of JSON or XML.
inline std::size_t plain_length(std::string_view text) {
  // Takes one byte or a block of them. A byte beyond ASCII is negative.
  constexpr auto kIsSpecial = [](auto c) {
    return (c < ' ') | (c == 0x7f) | (c == '"') | (c == '\\') | (c == '&') | (c == '<') |
           (c == '>');
  };
  using Block [[gnu::vector_size(16)]] = signed char;
  static_assert(std::endian::native == std::endian::little);
  std::size_t at = 0;
  for (Block block{}; at < text.size() && text.size() >= sizeof block; at += sizeof block) {
    at = std::min(at, text.size() - sizeof block);  // the last block overlaps the one before it
    std::memcpy(&block, text.data() + at, sizeof block);
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(kIsSpecial(block));
    if (low != 0) return at + static_cast<std::size_t>(std::countr_zero(low)) / 8;
    if (high != 0) return at + 8 + static_cast<std::size_t>(std::countr_zero(high)) / 8;
  }
  static constexpr auto kSpecial = [kIsSpecial] {
    std::array<bool, 256> special{};
    for (std::size_t i = 0; i < special.size(); ++i)
      special[i] = kIsSpecial(static_cast<signed char>(i)) != 0;
    return special;
  }();
  while (at < text.size() && !kSpecial[static_cast<unsigned char>(text[at])]) ++at;
  return at;
}

inline bool is_plain_text(std::string_view text) {
  return plain_length(text) == text.size();
}

// Removes the plain bytes from the start of `text`, and returns them.
inline std::string_view take_plain(std::string_view& text) {
  const std::string_view plain(text.data(), plain_length(text));
  text.remove_prefix(plain.size());
  return plain;
}

}  // namespace varve
