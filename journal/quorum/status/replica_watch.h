// Asks all nodes of a journal, again and again, about their copies and their replicas.
//
// Threads: the event loop's.
// Errors:  a node that does not answer is a finding, not an error.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_url.h"
#include "journal/quorum/status/replica_findings.h"
#include "journal/wire/node_connection.h"

namespace varve {

enum class WatchFor : std::uint8_t {
  // A client's watch causes no tries of the replicas (protocol R92), and asks for no details. It
  // asks less often the longer it waits, because there may be thousands like it.
  kLeader,
  kHealth,
  kHealthAndSegments,  // a node whose disk hangs may fail to answer that
};

class ReplicaWatch {
 public:
  // Asks the nodes that `url` names, and the members that their journal names. The watch keeps the
  // first journal that is certain (protocol R125).
  ReplicaWatch(Seams seams, JournalUrl url, WatchFor purpose = WatchFor::kHealth);
  ~ReplicaWatch() noexcept(false) {}
  KJ_DISALLOW_COPY(ReplicaWatch);

  // Resolves when a node has answered, or has failed to.
  kj::Promise<void> when_changed() { return news_.wait(); }
  // Each node has answered, or has failed to.
  bool has_heard_all() const;
  // By what each node said last.
  ReplicaFindings findings() const;

 private:
  void add(const std::string& address, bool is_in_address);
  QuorumFindings judge_nodes() const;
  void take_news();
  Task<void> ask_on(NodeFinding& node);
  Task<Error> ask_until_it_fails(NodeFinding& node, NodeFinding& next);
  Task<Result<void>> ask_for_more(NodeConnection& connection, NodeFinding& next);
  bool is_for_client() const { return purpose_ == WatchFor::kLeader; }
  std::chrono::nanoseconds ask_interval() const;

  Seams seams_;
  const std::string journal_;
  Uuid namespace_id_;  // nil: not certain yet
  const WatchFor purpose_;
  const std::chrono::nanoseconds began_;
  std::deque<NodeFinding> nodes_;
  Signal news_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
