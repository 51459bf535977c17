// A journal node: keeps copies of named journals and serves writers, readers and administrators. It
// takes no decision alone. The same class runs in the daemon, inside a resource manager and in the
// simulation.
//
// Owns:    the journals (hosted_journals.h) and the connections (node_service.h).
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/copy/node_status.h"
#include "journal/node/hosted_journals.h"
#include "journal/node/node_options.h"
#include "journal/node/node_service.h"

namespace varve {

class JournalNode {
 public:
  // Opens every journal in the directory, then listens.
  static Task<Result<kj::Own<JournalNode>>> start(Seams seams, NodeOptions options);
  JournalNode(Seams seams, NodeOptions options, kj::Own<Directory> root,
              kj::Own<DirectoryLock> lock);
  ~JournalNode() noexcept(false);
  KJ_DISALLOW_COPY(JournalNode);

  unsigned port() const { return service_.port(); }
  Uuid boot() const { return boot_; }
  // Null when no journal of that name is open.
  JournalCopy* copy(const std::string& journal);
  std::vector<std::string> journals() const { return journals_.names(); }
  // Those under which its journals have it as a member.
  std::vector<std::string> own_addresses();
  // Journals that are here and cannot be opened, with the reason.
  const std::map<std::string, std::string>& unopened() const { return journals_.unopened(); }

  // All that the node itself can tell. It probes the disk, and does not wait for one that hangs.
  kj::Promise<NodeStatus> status();

  // To be called after a change of NodeOptions::rights. A peer that has lost a right loses its
  // connections.
  void review_rights() { service_.review_rights(); }

  // Ends all connections, and leaves every log's end marked as durable.
  Task<Result<void>> stop();

  void check_invariants();

 private:
  NodeStatus status_of(const std::string& journal);

  Seams seams_;
  const NodeOptions options_;
  const Uuid boot_;
  const std::uint64_t started_wall_us_;
  HostedJournals journals_;
  bool draining_ = false;
  NodeService service_;  // destroyed first: sessions use the journals
};

}  // namespace varve
