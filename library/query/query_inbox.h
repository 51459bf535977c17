// Carries queries from any thread to the event loop. add() checks a query, copies it and wakes the
// loop, which collects all waiting queries with take(). A query counts against a limit of bytes
// until it has an answer.
//
// Threads: take() runs on the loop; all other functions on any thread.
// Errors:  if a query is invalid or exceeds the limit, take() calls its completion with the error.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "varve/query.h"

namespace varve {

class View;
struct QueryReads;

// A call without `wanted` asks with this question for the schema of transactions. The answer has
// a number that is no type's, which tells it from the schema of calls.
inline constexpr std::string_view kSchemaOfTransactions = "transactions";
inline constexpr std::uint64_t kIsOfTransactions = 1;

struct Query {
  std::string question;
  // nullopt: the query asks for StateMachine::query_schema(). The reply then has the type of the
  // questions as its code, and the compiled schema as its data.
  std::optional<Freshness> wanted;
  QueryCompletion done;
  bool is_call = false;  // see varve/calls.h
  std::string caller{};
  std::shared_ptr<QueryReads> reads{};  // gets those of a watch
  bool is_of_client = false;  // a call that a standby passes on once; the client repeats it
  // Runs in place of StateMachine::query().
  std::function<Reply(const StateView&)> own_function{};
  bool is_of_peer = false;      // `done` decides what the peer may see of an error (Q13)
  std::stop_token abandoned{};  // nobody waits for the answer any more, so the query does not run
  std::uint64_t wall_us = 0;    // for query_time(); the runner sets it
  // The question is a state_wire::Question. StateReads gives it the function that answers.
  bool is_of_state = false;
  std::function<Result<Reply>(const View&)> read_state{};
};

// Takes the calls out of the queries.
std::vector<Query> take_calls(std::vector<Query>& queries);
std::chrono::milliseconds within_of(const Freshness& wanted);
// Checks the timeout for a view. kInvalidArgument: it is negative, or longer than an hour.
Result<void> check_within(std::chrono::milliseconds within);

class QueryInbox {
 public:
  // `bytes_max` limits the queries without an answer; a single query is accepted even if it is
  // larger. After each call of `wake` the loop must call take().
  QueryInbox(std::uint64_t bytes_max, std::function<void()> wake)
      : bytes_max_(bytes_max), wake_(std::move(wake)) {}
  QueryInbox(const QueryInbox&) = delete;

  void add(Bytes question, std::optional<Freshness> wanted, QueryCompletion done,
           bool is_call = false, std::string caller = {});
  void add(Query query);
  // Returns the waiting queries. The inbox must outlive their completions, which refer to it.
  std::vector<Query> take();
  // Fails the waiting queries, and all later ones, with kClosed.
  void close();

 private:
  const std::uint64_t bytes_max_;
  const std::function<void()> wake_;

  std::mutex mutex_;
  // Under mutex_.
  std::vector<Query> queries_;
  std::vector<std::pair<QueryCompletion, Error>> refused_;
  std::uint64_t bytes_ = 0;
  bool closed_ = false;
};

}  // namespace varve
