// A whole replica on its event loop. A ReplicaCore holds the state and the role, and an Election
// decides when the replica leads. Around these two, a QueryRunner answers queries, a SubmitService
// takes submissions from other processes, and an optional Submitter forwards this process's own
// submissions to the leader (docs/programming/clients.md).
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
#include "library/client/querier.h"
#include "library/client/submitter.h"
#include "library/query/call_runner.h"
#include "library/query/change_finder.h"
#include "library/query/watched_workers.h"
#include "library/replica/port_probes.h"
#include "library/roles/election.h"
#include "library/roles/replica_core.h"
#include "library/server/request_counts.h"
#include "library/server/submit_service.h"
#include "library/state_reads/state_reads.h"
#include "library/timers/wait_causes.h"

namespace varve {

struct ServingOptions {
  PeerRoles roles;
  unsigned connections_max = 256;
  SubmitQueueOptions queue;
  bool forward = false;
  std::chrono::nanoseconds patience{0};
  std::vector<std::string> replicas;  // addresses in addition to those that the journal names
  QueryLimits queries{};
  // Used only with `forward`: the core's queue, for a caller whose threads submit to it directly.
  // That caller must pump the core when the queue wakes. Null: the replica creates the queue.
  SubmitQueue* leader_queue = nullptr;
  ElectionOptions election{};
  Workers* call_workers = nullptr;    // null: those of the queries
  std::shared_ptr<ReignDoor> door{};  // for the Reign of a call
  SharedWithHttp* http = nullptr;
  IoThreads* io = nullptr;  // outlives the replica; null: the loop serves all connections
  std::size_t changes_bytes_max = 0;
};

class ServingReplica final : public QueryTaker {
 public:
  // The referenced objects must outlive the replica. The election is told of each change of role
  // before `events` is.
  ServingReplica(Seams seams, JournalOpener opener, LeaderConfig config, ServingOptions options,
                 SubmitQueue& queue, PublishedView& published, StateMachine& machine,
                 Workers& query_workers, RoleEvents events);
  // Pending queries wait on the core, so they are ended before the core is destroyed.
  ~ServingReplica() noexcept(false) { close_requests(); }

  // Loads the state, and begins to follow the log. If the journal supports elections, the replica
  // takes part in them from then on.
  Task<Result<void>> start();
  // Takes submissions and queries from other processes. `listener` is from the IoThreads.
  // Precondition: start() has just succeeded.
  void listen(kj::Own<Listener> listener);

  // The work ends with the replica.
  void run_beside(kj::Promise<void> work) { tasks_.add(kj::mv(work)); }

  ReplicaCore& core() { return core_; }
  // Null: this journal does not support elections.
  Election* election() { return elects_ ? &election_ : nullptr; }
  // See SubmitService.
  const PeerRoles& roles() const { return roles_; }
  Task<void> set_roles(PeerRoles roles) {
    roles_ = roles;
    if (service_.get() != nullptr) co_await service_->set_roles(roles);
  }

  // Submissions to this queue are never forwarded. Reign::submit() uses the queue, and passes the
  // epoch of its term.
  SubmitQueue& leader_queue() { return context_.queue; }

  void query(std::vector<Query> queries) override;
  const QueryLimits& query_limits() const override { return queries_.limits(); }
  ChangeFinder& changes() override { return changes_; }
  // As query(), for those of this process. A replica that forwards passes its calls to the leader.
  void query_from_here(std::vector<Query> queries);
  RequestCounts counts() const;
  // See PortProbes. Empty for a replica that nobody probes.
  std::string awaited_contact() { return ports_ ? ports_->awaited_contact() : std::string(); }

  // The user's queue has something.
  void pump();
  // That of the core, with what the election knows.
  Status status() const;
  // The program's code that has not returned in time, while the loop runs (protocol R175).
  std::optional<Error> hang();
  // Precondition: the user's queue is closed.
  Task<Result<void>> close();

 private:
  RoleEvents with_own_events(RoleEvents events);
  SubmitQueue& choose_leader_queue();
  submit_wire::ReplicaState state();
  std::optional<Error> stuck_threads();
  void announce();
  void begin_forwarding();
  void close_requests();
  Task<void> follow_list();
  Task<void> follow_state();
  SchemaInfo schema_for(const Query& query) const;
  void take_calls_of_peers(std::vector<Query> calls);
  void pass_calls_of_clients_on(std::vector<Query>& calls);
  void seek_leader();
  CallLoad own_load();
  Task<void> report_load();
  Task<Result<View>> view_for_queries(Freshness wanted, bool is_for_calls = false);

  Seams seams_;
  const ServingOptions options_;
  PeerRoles roles_ = options_.roles;
  SubmitQueue& users_queue_;
  StateMachine& machine_;
  std::optional<SubmitQueue> own_queue_;
  Tasks wakes_;                            // the pending wake-ups of own_queue_
  std::optional<StateReads> state_reads_;  // its queries run on the workers
  WatchedWorkers query_workers_;
  WatchedWorkers call_workers_;
  QueryRunner queries_;
  CallRunner calls_;
  ChangeFinder changes_;
  SubmitContext context_;
  Uuid journal_;
  RequestCounts counts_;
  std::optional<std::chrono::nanoseconds> has_callers_until_;
  std::uint64_t calls_not_passed_ = 0;
  WaitCauses wait_causes_;
  bool told_active_ = false;
  ReplicaCore core_;
  Election election_;
  bool elects_ = false;
  IoThreads loop_alone_{seams_};
  kj::Own<SubmitService> service_;
  kj::Own<ReplicaConnections> connections_;
  kj::Own<Submitter> submitter_;
  kj::Own<Querier> caller_;
  std::optional<PortProbes> ports_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
