// Asks the other members' nodes for their verdicts, but only while this node's status is read.
//
// Owns:    a connection to each of them, and the last results.
// Threads: the event loop's.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/node_status.h"
#include "journal/wire/node_connection.h"

namespace varve {

class MemberWatch {
 public:
  explicit MemberWatch(Seams seams) : seams_(seams) {}
  ~MemberWatch() noexcept {}
  KJ_DISALLOW_COPY(MemberWatch);

  // Returns the last results for the other members that `status` names. Members that were not asked
  // for some seconds are asked again; the next call returns the answers.
  std::vector<OtherNode> look(const NodeStatus& status);
  // Fills in `others`. Where the last result is old, it waits briefly for a new one.
  Task<NodeStatus> complete(NodeStatus status);

 private:
  struct Seen {
    bool asking = false;
    std::optional<std::chrono::nanoseconds> ask_again_at;  // nullopt: at once
    std::optional<bool> answers;                           // nullopt: not known yet
    std::uint64_t since_wall_us = 0;
    std::chrono::nanoseconds fresh_until{0};
    std::string problem;
    std::string verdict;
    std::string led_journal;
    kj::Own<NodeConnection> connection;  // null: there is none, or a request is using it
    // All journals that the node serves. A node names them only when it has no copy of the journal
    // that it was asked for.
    std::optional<std::set<std::string>> journals;
  };

  // Asks for `journal`, because a node may refuse requests for journals of which this node is not a
  // member.
  Task<void> ask(std::string address, std::string journal, Uuid namespace_id);

  Seams seams_;
  Signal answered_;
  std::map<std::string, Seen> seen_;  // by address
  Tasks tasks_;                       // last: they end before the members that they use
};

}  // namespace varve
