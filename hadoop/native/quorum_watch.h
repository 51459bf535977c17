// What the nodes of a quorum say of its copies, for the metrics of a ResourceManager.
//
// Owns:    a thread, and a connection to each node.
// Threads: any.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/real/loop_thread.h"
#include "journal/journal_url.h"
#include "journal/kinds/replica_survey.h"

namespace varve::hadoop {

struct QuorumGauges {
  bool node_votes = false;  // the node of that name is a voter, and is certain of its log
  std::uint64_t voters = 0;
  std::uint64_t sound_voters = 0;
  std::int64_t survivable_failures = 0;  // -1: nothing can be committed now
};

class QuorumWatch {
 public:
  static Result<std::unique_ptr<QuorumWatch>> start(const JournalUrl& url, const TlsFiles& tls);
  explicit QuorumWatch(std::unique_ptr<LoopThread> loop) : loop_(std::move(loop)) {}
  ~QuorumWatch();
  KJ_DISALLOW_COPY(QuorumWatch);

  Result<QuorumGauges> gauges(const std::string& node);

  // Sets the journal's lease, if it has another one. kBusy: the nodes know of no leader yet.
  Result<void> keep_lease(std::chrono::milliseconds lease);

 private:
  const std::unique_ptr<LoopThread> loop_;
  kj::Own<ReplicaSurvey> survey_;  // the loop's
};

}  // namespace varve::hadoop
