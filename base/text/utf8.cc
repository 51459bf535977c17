#include "base/text/utf8.h"

#include <fmt/format.h>

#include <cstdint>

#include "base/text/plain_text.h"

namespace varve {

namespace {

bool is_continuation(char c) {
  return (static_cast<unsigned char>(c) & 0xc0) == 0x80;
}

}  // namespace

std::size_t utf8_length(std::string_view text) {
  const auto first = static_cast<unsigned char>(text[0]);
  if (first < 0x80) return 1;
  const std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < length) return 0;
  for (std::size_t i = 1; i < length; ++i) {
    if (!is_continuation(text[i])) return 0;
  }
  const auto second = static_cast<unsigned char>(text[1]);
  if (first == 0xe0 && second < 0xa0) return 0;  // overlong
  if (first == 0xed && second > 0x9f) return 0;  // a surrogate
  if (first == 0xf0 && second < 0x90) return 0;  // overlong
  if (first == 0xf4 && second > 0x8f) return 0;  // above U+10FFFF
  return length;
}

std::optional<char32_t> control_code(std::string_view character) {
  char32_t code = static_cast<unsigned char>(character[0]);
  if (character.size() > 1) code &= 0x7fu >> character.size();
  for (const char c : character.substr(1))
    code = code << 6 | (static_cast<unsigned char>(c) & 0x3f);
  const auto within = [code](char32_t first, char32_t last) {
    return first <= code && code <= last;
  };
  if (code < 0x20 || within(0x7f, 0x9f) || code == 0x61c || within(0x200e, 0x200f) ||
      within(0x2028, 0x202e) || within(0x2066, 0x2069))
    return code;
  return std::nullopt;
}

std::string escaped(std::string_view text, std::string_view kept) {
  std::string shown;
  for (shown += take_plain(text); !text.empty(); shown += take_plain(text)) {
    const std::size_t length = utf8_length(text);
    const std::string_view character = text.substr(0, length == 0 ? 1 : length);
    text.remove_prefix(character.size());
    if (length == 0) {
      shown += fmt::format("\\x{:02x}", static_cast<unsigned char>(character[0]));
    } else if (const auto code = control_code(character);
               !code || kept.find(character) != kept.npos) {
      shown += character;
    } else if (*code == '\n' || *code == '\r' || *code == '\t') {
      shown += *code == '\n' ? "\\n" : *code == '\r' ? "\\r" : "\\t";
    } else {
      shown += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(*code));
    }
  }
  return shown;
}

}  // namespace varve
