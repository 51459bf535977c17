// Answers queries at a replica: it waits for a view, and lets workers run StateMachine::query().
// The rules Q1 to Q4 are in docs/internals/submission-protocol.md.
//
// Threads: the event loop's. The loop never runs a query, and never waits for one, but for its own
//          end.
// Errors:  each query gets its own. After kBusy and kClosed another replica may answer it.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/workers.h"
#include "ha/query/query_inbox.h"
#include "varve/replica.h"

namespace varve {

// As in ReplicaOptions.
struct QueryLimits {
  std::uint32_t queries_max = 1024;
  std::uint64_t answer_bytes_max = 4U << 20;
  std::chrono::milliseconds time_max{10'000};
};

class QueryRunner {
 public:
  using Views = std::function<kj::Promise<Result<View>>(Freshness)>;

  // All references outlive it.
  QueryRunner(Clock& clock, Workers& workers, const StateMachine& machine, Views views,
              QueryLimits limits);
  // Waits for the queries that run. It calls no completion: see close().
  ~QueryRunner() noexcept;
  KJ_DISALLOW_COPY(QueryRunner);

  const QueryLimits& limits() const { return limits_; }

  // Neighbours that want the same share one view. A completion may be called before it returns.
  void ask(std::vector<Query> queries);
  // All without an answer, and all that come from now on, fail with kClosed.
  void close();

 private:
  struct Work;
  struct Group;
  using Groups = std::list<Group>;

  Task<void> serve(Groups::iterator group);
  Task<void> run(Group& group);
  void add_worker(Group& group);
  void look_at(Group& group, std::chrono::nanoseconds waited);
  void tell(Group& group, std::size_t index, Result<Answer> answer);
  void fail_rest(Group& group, const Error& why);

  Clock& clock_;
  Workers& workers_;
  const StateMachine& machine_;
  const Views views_;
  const QueryLimits limits_;
  std::size_t unanswered_ = 0;
  std::size_t jobs_ = 0;  // in working_
  bool closed_ = false;
  Groups groups_;
  Tasks working_;  // they may outlive their groups
  Tasks tasks_;    // destroyed first
};

}  // namespace varve
