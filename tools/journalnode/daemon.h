// The life of a journalnode process.
#pragma once

#include <string>
#include <vector>

#include "tools/journalnode/node_config.h"
#include "varve/error.h"

namespace varve {

// Checks that the files which the configuration names can be used. Changes nothing.
// Returns warnings.
Result<std::vector<std::string>> check_files(const NodeConfig& config);

// Serves until SIGTERM or SIGINT, and returns the exit status.
// Precondition: the process has no other thread yet.
int run_daemon(const NodeConfig& config, const std::string& version);

}  // namespace varve
