// Answers queries at a replica. Consecutive queries that want the same freshness form a group. The
// runner waits for one view for the group, and hands the group to a worker, which runs
// StateMachine::query() for each query. The loop collects the answers, adds a worker when a slow
// query delays the others, and fails the queries that time out. The rules are in
// docs/internals/submission-protocol.md (Q1 to Q4).
//
// Threads: the event loop's. The loop never runs a query. Only the destructor waits for one.
// Errors:  each query fails on its own. After kBusy or kClosed another replica may answer it.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "base/call_load.h"
#include "base/clock.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/time_histogram.h"
#include "base/workers.h"
#include "library/query/answer_budget.h"
#include "library/query/query_inbox.h"
#include "varve/replica.h"

namespace varve {

// As in ReplicaOptions.
struct QueryLimits {
  std::uint32_t queries_max = 1024;
  std::uint64_t answer_bytes_max = 4U << 20;
  std::chrono::milliseconds time_max{10'000};
};

// `what` is "query" or "call".
std::unexpected<Error> refusal_by_program(const char* what, const std::string& why);
// Turns an error or an exception of the user's code into kRefused (Q2).
// The program has chosen to show an error that it returns. An exception may quote the state.
Result<Reply> reply_of(const char* what, const std::function<Result<Reply>()>& program,
                       bool sees_state = true);
Result<Reply> run_query(const StateMachine& machine, const View& view, const Query& query);
// The answer to a Query without `wanted`.
Result<Answer> schema_as_answer(const std::function<SchemaInfo()>& schema_of_program);

class QueryRunner {
 public:
  using Views = std::function<kj::Promise<Result<View>>(Freshness)>;

  // Runs the user's code on a worker. The query has no `done`.
  using Program = std::function<Result<Reply>(const View&, const Query&)>;

  // The clock and the workers must outlive the runner.
  QueryRunner(Clock& clock, Workers& workers, Program program, Views views, QueryLimits limits);
  // Waits for the running queries, but calls no completion. Call close() first for that.
  ~QueryRunner() noexcept;
  KJ_DISALLOW_COPY(QueryRunner);

  const QueryLimits& limits() const { return limits_; }

  // Queries that come together and want the same freshness share one view. A completion may be
  // called before ask() returns. Precondition: each query has `wanted`.
  void ask(std::vector<Query> queries);
  // Fails the queries without an answer, and all later ones, with kClosed.
  void close();
  // After close(): resolves when no worker runs the program any more.
  Task<void> drain();
  CallLoad load() const;
  const TimeHistogram& times() const { return times_; }

 private:
  struct Work;
  struct Group;
  using Groups = std::list<Group>;

  void add(Query query, Groups& made);
  Task<void> serve(Groups::iterator group);
  Task<void> run(Group& group);
  void add_worker(Group& group);
  void look_at(Group& group, std::chrono::nanoseconds waited);
  void tell(Group& group, std::size_t index, Result<Answer> answer);
  void fail_rest(Group& group, const Error& why);

  Clock& clock_;
  Workers& workers_;
  const Program program_;
  const Views views_;
  const QueryLimits limits_;
  const AnswerBudget uncollected_{SIZE_MAX};  // it only counts
  std::size_t unanswered_ = 0;
  std::size_t jobs_ = 0;  // the number of jobs in working_
  bool closed_ = false;
  std::uint64_t turned_away_ = 0;
  TimeHistogram times_;
  Groups groups_;
  // While a group waits for the journal, new Latest queries join the next one, if there is one.
  std::size_t asking_ = 0;
  Group* gathering_ = nullptr;
  Signal asked_;
  Tasks working_;  // the workers' jobs, which may outlive their groups
  Tasks tasks_;    // destroyed first
};

}  // namespace varve
