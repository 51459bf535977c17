// A query, and its way from any thread to the event loop.
//
// Threads: take(): the loop's; all else: any.
// Errors:  a query that is wrong in itself, or finds no room, is told so by take().
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "varve/query.h"

namespace varve {

struct Query {
  std::string question;
  // nullopt: it asks for StateMachine::query_schema(). The reply has its type and its bytes.
  std::optional<Freshness> wanted;
  QueryCompletion done;
};

std::chrono::milliseconds within_of(const Freshness& wanted);
// kInvalidArgument: nobody waits that long for a view.
Result<void> check_within(std::chrono::milliseconds within);

class QueryInbox {
 public:
  // `bytes_max`: of the questions without an answer. One always finds room. After `wake` the loop
  // must call take().
  QueryInbox(std::uint64_t bytes_max, std::function<void()> wake)
      : bytes_max_(bytes_max), wake_(std::move(wake)) {}
  QueryInbox(const QueryInbox&) = delete;

  void add(Bytes question, std::optional<Freshness> wanted, QueryCompletion done);
  // The inbox outlives the completions of these.
  std::vector<Query> take();
  // All that wait, and all that come from now on, fail with kClosed.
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
