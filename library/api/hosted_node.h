// The one way to run a journal node. The daemon calls it directly; a Service, varve.jar and the jar
// for YARN come here through EmbeddedNode::start().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "journal/node/copy/node_status.h"
#include "library/api/liveness.h"
#include "varve/embedded_node.h"
#include "varve/error.h"

namespace varve {

// What a node needs to know about the process that hosts it.
struct NodeHost {
  std::string version;  // of the program, for the node's status
  // The node has the process for itself, so it may take more descriptors and disk threads.
  bool is_daemon = false;
  // The count of lines that the log could not write, for the node's status. It may be null.
  const std::atomic<std::uint64_t>* dropped_log_lines = nullptr;
  // Returns the health of the Service's replica in this process. May be empty.
  std::function<OwnReplica()> replica{};
  // For /healthz: see PageSources. May be empty.
  std::function<std::string()> why_restart{};
};

class HostedNode : public EmbeddedNode {
 public:
  // As EmbeddedNode::start(), but the caller has checked the options, and paths may be relative.
  static Result<std::unique_ptr<HostedNode>> start(EmbeddedNodeOptions options, NodeHost host);

  // The number of journals that the node serves. Any thread but the node's.
  virtual Result<std::size_t> count_journals() = 0;
  // What only a restart can mend at this node. Does not wait. One thread calls it once a second.
  virtual LivenessFindings look() = 0;
};

// As EmbeddedNode::start(), for the node of a Service.
Result<std::unique_ptr<HostedNode>> start_node_beside(EmbeddedNodeOptions options, NodeHost host);

}  // namespace varve
