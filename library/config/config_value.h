// Turns the settings of a file or a command line into options.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "library/config/option_table.h"
#include "library/config/toml_file.h"
#include "varve/error.h"

namespace varve {

// One value that somebody has written for an option. It is not checked yet.
struct Setting {
  const OptionRow* option = nullptr;
  ConfigValue value;
  std::string where;  // "node.toml:12: log.segment_bytes" or "--log-segment-bytes"
};

// Checks the value and writes it to `config`. A size or a time may be a text with a unit.
// Errors: kInvalidArgument; the text has the place, the expected value and the found one.
Result<void> assign(AllOptions& config, const Setting& setting);

// The defaults of a file with all these settings. Each value is checked alone; config_rules.h has
// the rules that concern several.
Result<AllOptions> config_of(const std::vector<Setting>& settings);

// The last setting of that key; nullptr: there is none.
const Setting* setting_of(const std::vector<Setting>& settings, std::string_view key);

}  // namespace varve
