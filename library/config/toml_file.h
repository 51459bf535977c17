// The one reader of TOML.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "varve/error.h"

namespace varve {

// A value of a type that no key takes: a date, a section, ...
struct UnusableValue {
  std::string description;
};

using ConfigValue =
    std::variant<std::int64_t, bool, std::string, std::vector<std::string>, UnusableValue>;

struct TomlEntry {
  std::string name;  // "dir", or "log.segment_bytes"
  ConfigValue value;
  unsigned line = 0;  // of the key
  bool is_section = false;
  unsigned value_column = 0;  // in characters, from 1
};

// The offset behind the TOML string whose first quote is at `at`.
std::size_t end_of_toml_string(std::string_view text, std::size_t at);

// The keys at the top and those of `sections`, in the order of their lines. Another section is one
// entry. Errors: kInvalidArgument; the text begins with the line's number and a colon.
Result<std::vector<TomlEntry>> parse_toml(const std::string& text,
                                          const std::vector<std::string>& sections);

}  // namespace varve
