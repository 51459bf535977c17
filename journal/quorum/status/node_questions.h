// The requests to one node whose answers fill a NodeFinding.
//
// Threads: the event loop's.
// Errors:  those of NodeConnection. The caller notes them in the finding.
#pragma once

#include <chrono>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/status/node_findings.h"
#include "journal/wire/node_connection.h"

namespace varve {

// Connects to the node, and sets `node.answers` and `node.has_none`.
Task<Result<kj::Own<NodeConnection>>> connect_to_node(Seams seams, std::string journal,
                                                      NodeFinding& node,
                                                      std::chrono::nanoseconds timeout);

// Sets `node.segments`. The node may have to read its disk for the answer. If the node refuses the
// request, the call succeeds and leaves the field unchanged, because the node's copy may still be
// usable.
Task<Result<void>> ask_for_segments(NodeConnection& connection, NodeFinding& node);
// Sets `node.details`, `node.asked_wall_us` and `node.answered_wall_us`. If the node refuses the
// request, the call succeeds and leaves `node.details` unchanged.
Task<Result<void>> ask_for_details(Clock& clock, NodeConnection& connection, NodeFinding& node);

}  // namespace varve
