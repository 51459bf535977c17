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

// The entries NAME=VALUE of this process.
std::vector<std::string> environment_of_process();
// The settings of the file, unless `path` is empty, and then those of the environment. There
// VARVE_CONFIG_REPLICA_ADDRESS sets replica.address, and commas separate the entries of a list. The
// prefix keeps the variables of the tool, such as the operator's certificate, away from a server.
// Errors: those above; kInvalidArgument: a variable with that prefix names no key.
Result<std::vector<Setting>> read_settings(
    const std::string& path,
    const std::vector<std::string>& environment = environment_of_process());

}  // namespace varve
