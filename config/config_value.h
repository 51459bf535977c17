// One value for a key, from the file or a flag, before it is checked.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/config_keys.h"
#include "config/toml_file.h"
#include "varve/error.h"

namespace varve {

struct Setting {
  const ConfigKey* key = nullptr;
  ConfigValue value;
  std::string where;  // "node.toml:12: log.segment_bytes" or "--log-segment-bytes"
};

// Checks the value and writes it to `config`. Errors: kInvalidArgument; the text has the place, the
// expected value and the found one.
Result<void> assign(NodeConfig& config, const Setting& setting);

// The defaults with all these settings. Each value is checked alone; config_rules.h has the rest.
Result<NodeConfig> config_of(const std::vector<Setting>& settings);

// The last setting of that key; nullptr: there is none.
const Setting* setting_of(const std::vector<Setting>& settings, std::string_view key);

}  // namespace varve
