// Tells UTF-8 from other bytes, and text from the characters that a terminal obeys.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace varve {

// The length in bytes of the first character, 1 to 4; 0 when it is not well-formed UTF-8.
// Precondition: `text` is not empty.
std::size_t utf8_length(std::string_view text);

// The number of a control character, a separator of lines, or a character that changes the
// direction of the text. nullopt for all others. Precondition: `character` is one well-formed
// character.
std::optional<char32_t> control_code(std::string_view character);

// Writes each of those characters as JSON does (\n, \u001b), and a byte that is not UTF-8 as \xff.
// The characters in `kept` stay as they are, and so does a backslash.
std::string escaped(std::string_view text, std::string_view kept = {});

}  // namespace varve
