// What all sessions at a replica's port share, on whichever thread they run.
//
// Threads: each member says which threads may use it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "library/port/shared_async_mutex.h"
#include "library/query/query_runner.h"
#include "library/query/watches.h"
#include "library/state/submit/submit_queue.h"
#include "library/wire/submit_wire.h"

namespace varve {

// What the standbys have reported of the callers that they keep waiting (protocol R107). A standby
// that has callers reports all the time, so its silence means that they wait.
//
// Threads: any.
class StandbyLoads {
 public:
  void hear(const void* connection, const submit_wire::Heartbeat::Report& report,
            std::chrono::nanoseconds now) {
    const std::scoped_lock lock(mutex_);
    turned_away_ += report.load.turned_away;
    last_[connection] = {now, report.load.oldest_age};
    if (!report.more_follows) last_.erase(connection);
  }
  // If that standby has died, its callers have to find another replica.
  void lose(const void* connection) {
    const std::scoped_lock lock(mutex_);
    turned_away_ += last_.erase(connection);
  }

  CallLoad read(std::chrono::nanoseconds now) const {
    constexpr std::chrono::seconds kSilenceMax{10};  // by then the callers have left it
    const std::scoped_lock lock(mutex_);
    CallLoad all{.turned_away = turned_away_};
    for (const auto& [connection, last] : last_)
      if (now - last.at < kSilenceMax)
        all += {last.age + (now - std::min(now, last.at + submit_wire::kReportInterval))};
    return all;
  }

 private:
  struct Last {
    std::chrono::nanoseconds at;
    std::chrono::nanoseconds age;
  };

  mutable std::mutex mutex_;
  std::map<const void*, Last> last_;
  std::uint64_t turned_away_ = 0;
};

// Where the queries, the calls and the watches of a replica's connections go.
class QueryTaker {
 public:
  // --- The loop's ---
  virtual void query(std::vector<Query> queries) = 0;
  virtual ChangeSource& changes() = 0;

  // --- Any thread's ---
  virtual const QueryLimits& query_limits() const = 0;
  // For all connections of the port. Readers cannot take the memory of callers.
  const AnswerBudget budget_of_queries;
  const AnswerBudget budget_of_calls;
  // The most requests of watches that one connection has had at a time (W6).
  std::atomic<std::size_t> watches_of_connection_max = 0;

 protected:
  explicit QueryTaker(std::uint64_t answer_bytes_max = QueryLimits().answer_bytes_max)
      : budget_of_queries(AnswerBudget::of_queries(answer_bytes_max)),
        budget_of_calls(AnswerBudget::of_effects(answer_bytes_max)) {}
  ~QueryTaker() = default;
};

// The rounds of one submitter that the replica still accepts (U4). The submitter's connections may
// be on several threads, and the loop ends a round when it refuses a transaction.
class Rounds {
 public:
  bool accepts(std::uint64_t round) const { return round >= lowest_; }
  void end_before(std::uint64_t round) {
    if (round <= lowest_) return;
    const std::scoped_lock lock(mutex_);
    if (round > lowest_) lowest_ = round;
  }
  // No round ends while the result lives. So no transaction of an ended round reaches the queue.
  std::unique_lock<std::mutex> hold() { return std::unique_lock(mutex_); }

 private:
  std::mutex mutex_;
  std::atomic<std::uint64_t> lowest_ = 0;  // changes under mutex_
};

// The submitters that have a connection.
class Submitters {
 public:
  std::shared_ptr<Rounds> join(const Uuid& submitter) {
    const std::scoped_lock lock(mutex_);
    Known& known = all_[submitter];
    ++known.sessions;
    return known.rounds;
  }
  void leave(const Uuid& submitter) {
    const std::scoped_lock lock(mutex_);
    if (--all_.at(submitter).sessions == 0) all_.erase(submitter);
  }
  bool empty() const {
    const std::scoped_lock lock(mutex_);
    return all_.empty();
  }

 private:
  struct Known {
    std::shared_ptr<Rounds> rounds = std::make_shared<Rounds>();
    std::size_t sessions = 0;
  };

  mutable std::mutex mutex_;
  std::map<Uuid, Known> all_;
};

struct SubmitContext {
  // --- The loop's ---
  std::function<submit_wire::ReplicaState()> state;
  // As ClientTable::answer(). Precondition: the replica leads.
  std::function<std::optional<Result<Committed>>(const SubmissionId&, RequestDigest)> remembered;
  submit_wire::Directory directory{};

  // --- Any thread's ---
  SubmitQueue& queue;
  QueryTaker& queries;
  const StateMachine& machine;
  const std::vector<std::string> named_replicas{};  // beside those of the directory
  const bool passes_calls = false;
  Submitters submitters{};
  SharedAsyncMutex large{};       // one transaction at a time comes in pieces
  SharedAsyncMutex full_queue{};  // one session at a time polls the full queue for room
  StandbyLoads standbys{};
  std::atomic<std::uint32_t> greeted = 0;  // the number of sessions so far
  // A thread's sockets are all busy, and its next batch is due at this time.
  std::atomic<std::chrono::nanoseconds> next_full_batch_at{};
  std::atomic<std::uint64_t> turned_away = 0;  // writes that found the queue full
};

}  // namespace varve
