// Checks the rules that concern several keys of a configuration.
#pragma once

#include <vector>

#include "library/config/config_value.h"

namespace varve {

// `settings` are used for the error's text: it names the place where a key was set.
Result<void> check_config(const AllOptions& config, const std::vector<Setting>& settings);
// The same for a service. The rules of a node count only when it has one.
Result<void> check_service_config(const AllOptions& config, const std::vector<Setting>& settings,
                                  bool has_node);

}  // namespace varve
