// Sends a client's queries to the replicas. Each query gets a number, and goes to the replica that
// can answer it best. If that replica is busy, ineligible or silent, the query goes to another one.
// When all replicas have failed it, the query waits for a backoff and starts over, until it times
// out (`patience`). The rules are in docs/internals/submission-protocol.md.
//
// Owns:    the queries without an answer.
// Threads: the event loop's. A completion must not call the querier.
// Errors:  each query fails on its own, and the others continue.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/client/replica_connections.h"
#include "library/query/query_inbox.h"

namespace varve {

class Querier {
 public:
  // `connections` must outlive the querier. `patience` is the timeout of each query. A querier for
  // calls sends to the leader, or through a standby.
  Querier(Seams seams, ReplicaConnections& connections, std::chrono::nanoseconds patience,
          bool is_for_calls = false);
  ~Querier() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw
  KJ_DISALLOW_COPY(Querier);

  void ask(std::vector<Query> queries);
  // Fails all queries without an answer with kClosed.
  void close();
  // For how long the oldest query has waited that is not in flight.
  std::chrono::nanoseconds unsent_age() const;

 private:
  struct Open {
    Query query;
    std::chrono::nanoseconds since;
    std::uint64_t connection = 0;        // on which the query is in flight; 0: none
    std::vector<std::uint64_t> tried{};  // the connections tried since the last backoff
    std::string problem{};               // why the last attempt failed
    std::uint64_t sending = 0;           // the count of all sends at its last send
    // When a replica has first said that it cannot continue the cursor of this query.
    std::optional<std::chrono::nanoseconds> expired_at{};
  };
  using Opens = std::map<std::uint64_t, Open>;
  using Replicas = std::vector<ReplicaConnections::Leading>;

  Task<void> follow_lines();
  void send();
  Replicas able_replicas() const;
  std::optional<std::size_t> choose(const Replicas& replicas, const Open& open) const;
  void pause(std::uint64_t number);
  bool has_searched_enough(Open& open) const;
  bool has_overtaken(const Open& refused) const;
  void on_answers(submit_wire::QueryAnswers answers);
  void take_back(Opens::iterator open, std::string problem);
  void finish(Opens::iterator open, Result<Answer> answer);
  void tell_waiting();
  bool outlasts_timeout(const Open& open) const;
  void watch_timeout();
  void fail_late_queries();
  std::string what_is_wrong(const Open& open) const;

  Seams seams_;
  ReplicaConnections& connections_;
  const std::chrono::nanoseconds timeout_;
  const bool is_for_calls_;
  const ReplicaConnections::Purpose purpose_ =
      is_for_calls_ ? ReplicaConnections::Purpose::kSubmit : ReplicaConnections::Purpose::kQuery;
  const ReplicaConnections::Waiter waiter_ =
      is_for_calls_ ? ReplicaConnections::Waiter::kCaller : ReplicaConnections::Waiter::kQuerier;
  const std::uint64_t taste_;  // random; breaks ties, so clients spread over the standbys

  Opens open_;  // by number, so the oldest is first
  // Each open query is in one of these two sets, or is in flight.
  std::set<std::uint64_t> unsent_;
  std::set<std::uint64_t> pausing_;
  std::uint64_t last_number_ = 0;
  std::uint64_t sends_ = 0;
  std::uint64_t earliest_paused_ = 0;  // the lowest `sending` in pausing_
  Backoff pauses_;
  bool pause_runs_ = false;
  bool timer_runs_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
