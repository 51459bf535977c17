// The table of all configuration keys. The parser of the file, the flags and --help are made from
// it. A test compares docs/reference/configuration.md with it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/node_config.h"

namespace varve {

// The check of a text, and its description.
struct TextRule {
  std::string_view expected;
  bool (*holds)(std::string_view text);
};

struct ConfigKey {
  using Field = std::variant<std::string NodeConfig::*, std::uint64_t NodeConfig::*,
                             bool NodeConfig::*, std::vector<std::string> NodeConfig::*>;

  std::string_view name;  // in the file: "dir", or "log.segment_bytes" for segment_bytes in [log]
  Field field;
  std::string_view unit;
  std::string_view meaning;
  TextRule rule{};  // for a text, or for each text in a list
  std::uint64_t min = 0;
  std::uint64_t max = 0;
};

std::span<const ConfigKey> config_keys();
// nullptr: there is no such key.
const ConfigKey* find_config_key(std::string_view name);
// "log", "limits", ...
std::vector<std::string> config_sections();

// True for the keys that the daemon takes and does not use. They have no flag.
bool is_of_service(const ConfigKey& key);

// "--log-segment-bytes" of "log.segment_bytes".
std::string flag_of(const ConfigKey& key);
// "a whole number from 1 to 8760".
std::string expected_of(const ConfigKey& key);
std::string default_of(const ConfigKey& key);

// The table of docs/reference/configuration.md.
std::string config_table();

}  // namespace varve
