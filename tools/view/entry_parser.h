// What the parsers of JSON, of XML and of lines have in common.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "library/json/element.h"
#include "varve/error.h"

namespace varve {

struct NumberedEntry {
  Document document;
  std::uint64_t line = 0;  // where it begins
};

// How large one entry may be.
struct EntryLimit {
  // Room for a transaction of 64 MiB in hexadecimal digits.
  std::uint64_t bytes_max = 160u << 20;

  // A value takes more memory than its text. Errors: kTooLarge.
  Result<void> check(std::uint64_t bytes, std::uint64_t values) const {
    const std::uint64_t values_max = bytes_max / 80;
    if (bytes <= bytes_max && values <= values_max) return {};
    const std::string limit = bytes > bytes_max ? std::to_string(bytes_max) + " bytes"
                                                : std::to_string(values_max) + " values";
    return fail(ErrorCode::kTooLarge,
                "the entry has more than " + limit + "; --entry-size raises the limit");
  }
};

inline bool is_blank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == text.npos;
}

class EntryParser {
 public:
  virtual ~EntryParser() = default;
  // An empty piece ends the text. Errors: kInvalidArgument and kTooLarge, with the line.
  virtual Result<void> take(std::string_view piece) = 0;
};

}  // namespace varve
