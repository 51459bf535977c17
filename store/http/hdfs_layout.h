// What a NameNode tells of its DataNodes and of its settings, and what follows for a journal.
#pragma once

#include <string>
#include <vector>

#include "store/http/name_node_client.h"

namespace varve {

// For Store::stall_risks(). A fact that the NameNode does not tell gets a line too.
HdfsResult<std::vector<std::string>> find_stall_risks(NameNodeClient& node);

// True when each new file needs a DataNode that has sent no heartbeat since the upload began, and
// that is not the one which has the upload. False also when the NameNode does not tell.
bool is_held_up_like_any(NameNodeClient& node, const DataNodes::Upload& upload);

}  // namespace varve
