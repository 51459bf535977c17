// A whole replica on its event loop. A ReplicaCore has the state and the role, and an Election
// decides when it leads. Around these two the replica answers queries, takes submissions from other
// processes, and may forward its own to the leader (docs/programming/clients.md).
//
// Owns:    the core, the election, the service and the submitter. When the replica forwards, the
//          user's queue feeds the submitter, and the core gets another queue.
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "ha/election.h"
#include "ha/engine_core.h"
#include "ha/replica_core.h"
#include "ha/submit/submit_service.h"
#include "ha/submit/submitter.h"

namespace varve {

struct ServingOptions {
  PeerRoles roles;
  unsigned connections_max = 256;
  SubmitQueueOptions queue;
  // Why a transaction is unfit in itself.
  std::function<std::optional<Error>(const StateMachine&, const SubmissionId&, Bytes)> objection;
  bool forward = false;
  std::chrono::nanoseconds patience{0};
  std::vector<std::string> replicas;  // beside those that the journal names
  QueryLimits queries{};
  // With `forward`: the replica's queue, for a caller whose threads submit to it. That caller pumps
  // the replica when the queue wakes. Null: the replica makes one.
  SubmitQueue* leader_queue = nullptr;
  ElectionOptions election{};
};

class ServingReplica final : public EngineCore {
 public:
  // All references outlive it. The election hears of each change of role before `events` do.
  ServingReplica(Seams seams, JournalOpener opener, LeaderConfig config, ServingOptions options,
                 SubmitQueue& queue, PublishedView& published, StateMachine& machine,
                 Workers& query_workers, RoleEvents events);
  // The queries wait for the core, so they end first.
  ~ServingReplica() noexcept(false) override { queries_.close(); }

  // Loads the state, and follows. Where replicas meet, it takes part in elections from then on.
  Task<Result<void>> start();
  // Takes submissions and queries from other processes. Precondition: start() has just succeeded.
  void listen(kj::Own<Listener> listener);

  ReplicaCore& core() { return core_; }
  // Null: replicas do not meet at this journal.
  Election* election() { return elects_ ? &election_ : nullptr; }
  void set_roles(PeerRoles roles) {
    if (service_.get() != nullptr) service_->set_roles(std::move(roles));
  }

  // What is submitted here is never forwarded. Reign::submit() does so, with its epoch.
  SubmitQueue& leader_queue() { return ground_.queue; }

  void query(std::vector<Query> queries) { queries_.ask(std::move(queries)); }

  void pump() override;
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
  RoleEvents with_own_events(RoleEvents events);
  SubmitQueue& choose_leader_queue();
  submit_wire::Standing standing();
  void begin_forwarding();
  Task<void> follow_list();
  Task<void> follow_state();
  Task<Result<View>> view_for_queries(Freshness wanted);

  Seams seams_;
  const ServingOptions options_;
  SubmitQueue& users_queue_;
  StateMachine& machine_;
  std::optional<SubmitQueue> own_queue_;
  Tasks wakes_;  // of that queue
  QueryRunner queries_;
  SubmitGround ground_;
  Uuid journal_;
  bool told_active_ = false;
  ReplicaCore core_;
  Election election_;
  bool elects_ = false;
  kj::Own<SubmitService> service_;
  kj::Own<ReplicaLines> lines_;
  kj::Own<Submitter> submitter_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
