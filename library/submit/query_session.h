// Serves the queries of one connection at a replica. The session passes them to the replica's
// QueryRunner, and sends the answers back in batches, in the order in which they finish. The rules
// are in docs/internals/submission-protocol.md.
//
// Threads: the event loop's.
// Bounds:  the session stops reading while a window of queries and one of calls have no answer, or
//          while the reader does not read its answers (Q4). A large answer without room
//          becomes kBusy (Q11).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/query/query_runner.h"
#include "library/query/watches.h"
#include "library/submit/submit_wire.h"

namespace varve {

// Where the queries, the calls and the watches of a replica's connections go.
class QueryTaker {
 public:
  virtual void query(std::vector<Query> queries) = 0;
  virtual const QueryLimits& query_limits() const = 0;
  virtual ChangeSource& changes() = 0;

  // For all connections of the port. Readers cannot take the memory of callers.
  const AnswerRoom room_of_queries;
  const AnswerRoom room_of_calls;
  // The most requests of watches that one connection has had at a time (W6).
  std::size_t watches_of_connection_max = 0;

 protected:
  explicit QueryTaker(std::uint64_t answer_bytes_max = QueryLimits().answer_bytes_max)
      : room_of_queries(AnswerRoom::of_queries(answer_bytes_max)),
        room_of_calls(AnswerRoom::of_effects(answer_bytes_max)) {}
  ~QueryTaker() = default;
};

class QuerySession final : public std::enable_shared_from_this<QuerySession> {
 public:
  // `runner` and `channel` must outlive the session.
  // `peer` is the name in the peer's certificate.
  QuerySession(QueryTaker& runner, StreamChannel& channel, std::string peer)
      : runner_(runner), channel_(channel), peer_(std::move(peer)) {}
  ~QuerySession() noexcept;
  KJ_DISALLOW_COPY(QuerySession);

  // Waits until there is room for the queries, and starts them. `queries` must outlive the task.
  // A replica names the caller of each call.
  kj::Promise<void> take(const submit_wire::Queries& queries, bool is_of_replica);
  bool owes_answers() const { return unanswered_ > 0; }
  bool has_watches() const { return !watches_.empty(); }
  // Ends each request of a watch with `why`.
  void fail_watches(const Error& why);

 private:
  struct Watched {
    std::string question;
    std::uint64_t tag = 0;
    Freshness wanted;
    unsigned answers_left = 0;
    std::uint64_t wait = 0;  // its number at changes(); 0: the reader must read first
  };

  void run(const submit_wire::Queries& queries, bool is_of_replica);
  void on_answer(std::uint64_t number, Result<Answer> answer, const AnswerRoom& room);
  void watch(const submit_wire::Queries::One& request, std::optional<Freshness> wanted);
  void wait_for_change(std::uint64_t number);
  void on_change(std::uint64_t number, const Result<std::shared_ptr<SharedAnswer>>& shared);
  void add_answer(std::uint64_t number, Result<Answer> answer, bool is_last);
  void add_large_answer(std::uint64_t number, std::shared_ptr<SharedAnswer> large,
                        const AnswerRoom& room, bool is_last);
  void send_answers();

  QueryTaker& runner_;
  StreamChannel& channel_;
  const std::string peer_;
  std::size_t unanswered_ = 0;
  std::size_t window_ = submit_wire::kQueryWindow;  // more from the first call on
  submit_wire::QueryAnswers answers_;               // not sent yet
  std::uint64_t answer_bytes_ = 0;                  // the bytes of reply data in answers_
  std::map<std::uint64_t, Watched> watches_;        // by the peer's number
  Signal answered_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
