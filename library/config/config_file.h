// Reads the configuration file of a journal node or a service, which is TOML.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "library/config/config_value.h"

namespace varve {

inline constexpr std::size_t kConfigBytesMax = 16U << 20;

// Errors: kIo: the file cannot be read; kInvalidArgument: it is too large.
Result<std::string> read_config_text(const std::string& path);

// Returns the settings in the order of the file's lines. The values are not checked yet.
// Errors: those above; kInvalidArgument: the file is not TOML, or has an unknown key.
Result<std::vector<Setting>> read_config_file(const std::string& path);
Result<std::vector<Setting>> parse_config(const std::string& text, const std::string& path);

}  // namespace varve
