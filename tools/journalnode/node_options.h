// Converts the daemon's configuration to the options of a JournalNode.
#pragma once

#include <string>

#include "config/node_config.h"
#include "journal/node/journal_node.h"
#include "journal/node/peer_roles.h"

namespace varve {

// Without `rights`.
NodeOptions node_options(const NodeConfig& config, const std::string& version);
PeerRoles node_roles(const NodeConfig& config);

// The host names under which the pages may be requested.
std::vector<std::string> page_hosts(const NodeConfig& config);

}  // namespace varve
