// Small text files of lines "<key> <value>", replaced as a whole; the last line is the digest of
// all above it:
//
//   digest <32 hex digits>
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"

namespace varve {

// Adds the line of the digest.
std::string seal_lines(std::string lines);
// The lines above that of the digest; nullopt when the digest does not hold.
std::optional<std::string_view> sealed_lines(std::string_view text);
// Takes the first of several sealed texts off the front of `texts`, with the line of its digest.
// nullopt: there is no such line.
std::optional<std::string_view> take_sealed(std::string_view& texts);

// Takes "<key><value>\n" off the front of `text`; nullopt: it begins with something else.
std::optional<std::string_view> take_line(std::string_view& text, std::string_view key);

template <typename Integer>
std::optional<Integer> parse_decimal(std::string_view text) {
  Integer value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// kNotFound when there is no file. Reads at most `bytes_max`.
Task<Result<std::string>> read_text(Directory& directory, std::string name, std::size_t bytes_max);
// Replaces the file, by way of one named `temporary`. Content and name are durable on return.
Task<Result<void>> replace_text(Directory& directory, std::string name, std::string temporary,
                                std::string text);

}  // namespace varve
