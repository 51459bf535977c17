// A replica with its election: what the public Replica runs on its loop.
//
// Owns:    the replica's core, and the connections to the other replicas when there are any.
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include "ha/election.h"
#include "ha/engine_core.h"
#include "ha/replica_core.h"

namespace varve {

class ElectedReplica final : public EngineCore {
 public:
  // `events` are called when the election knows of them.
  ElectedReplica(Seams seams, JournalOpener opener, LeaderConfig config, StateMachine& machine,
                 SubmitQueue& queue, PublishedView& published, RoleEvents events,
                 ElectionOptions election);
  ~ElectedReplica() noexcept(false) override {}

  // Loads the state, and follows. Where replicas meet, it takes part in elections from then on.
  Task<Result<void>> start();

  ReplicaCore& core() { return core_; }
  // Null: replicas do not meet at this journal.
  Election* election() { return elects_ ? &election_ : nullptr; }

  void pump() override { core_.pump(); }
  kj::Promise<Result<TxId>> checkpoint() override { return core_.checkpoint(); }
  kj::Promise<Result<Outcome>> outcome(Ticket ticket) override { return core_.outcome(ticket); }
  kj::Promise<Result<std::string>> finalize_upgrade(bool force) override {
    return core_.finalize_upgrade(force);
  }
  Status status() const override;
  kj::Promise<void> inspect(std::function<void()> read) override {
    return core_.inspect(std::move(read));
  }
  Task<Result<void>> close() override;

 private:
  RoleEvents with_election(RoleEvents events);
  LeaderConfig with_others(LeaderConfig config, const std::string& name);

  ReplicaCore core_;
  Election election_;  // destroyed first
  bool elects_ = false;
};

}  // namespace varve
