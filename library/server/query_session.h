// Serves the queries of one connection at a replica. The session passes them to the replica's
// QueryRunner, and sends the answers back in batches, in the order in which they finish. The rules
// are in docs/internals/submission-protocol.md.
//
// Threads: that of its SessionThread. A large answer takes its room on the loop, so the answers on
//          their way to this thread are bounded too.
// Bounds:  the session stops reading while a window of queries and one of calls have no answer, or
//          while the reader does not read its answers (Q4). A large answer without room
//          becomes kBusy (Q11).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/server/session_thread.h"
#include "library/wire/submit_wire.h"

namespace varve {

class QuerySession final : public std::enable_shared_from_this<QuerySession> {
 public:
  using Shown = std::function<Error(const Error&)>;

  // `thread`, `channel` and `shown` must outlive the session. `peer` is the name in the peer's
  // certificate. `shown` gives what the peer may see of an error.
  QuerySession(SessionThread& thread, StreamChannel& channel, std::string peer, bool reads_log,
               const Shown& shown)
      : thread_(thread),
        channel_(channel),
        peer_(std::move(peer)),
        reads_log_(reads_log),
        shown_(shown) {}
  ~QuerySession() noexcept;
  KJ_DISALLOW_COPY(QuerySession);

  // Waits until there is room for the queries, and starts them. `queries` must outlive the task.
  // A replica names the caller of each call.
  kj::Promise<void> take(const submit_wire::Queries& queries, bool is_of_replica);
  bool owes_answers() const { return unanswered_ > 0; }
  bool has_watches() const { return !watches_.empty(); }

 private:
  // One request to the replica's ChangeSource.
  struct ChangeRequest {
    std::uint64_t number = 0;  // the loop's
  };
  struct Watched {
    std::string question;
    std::uint64_t tag = 0;
    Freshness wanted;
    unsigned answers_left = 0;
    std::shared_ptr<ChangeRequest> request{};  // null: the reader must read first
  };

  void run(const submit_wire::Queries& queries, bool is_of_replica);
  Result<void> check_residue(const submit_wire::Queries::One& query);
  QueryCompletion completion_of(std::uint64_t number, const AnswerBudget& room);
  void on_answer(std::uint64_t number, Result<Answer> answer, std::shared_ptr<SharedAnswer> large);
  void watch(const submit_wire::Queries::One& request, std::optional<Freshness> wanted);
  void wait_for_change(std::uint64_t number);
  void cancel_request(Watched& watched);
  void on_change(std::uint64_t number, const Result<std::shared_ptr<SharedAnswer>>& shared);
  void add_answer(std::uint64_t number, Result<Answer> answer, bool is_last);
  void add_large_answer(std::uint64_t number, std::shared_ptr<SharedAnswer> large, bool is_last);
  void send_answers();

  SessionThread& thread_;
  QueryTaker& runner_ = thread_.shared.queries;
  StreamChannel& channel_;
  const std::string peer_;
  const bool reads_log_;
  const Shown& shown_;
  std::size_t unanswered_ = 0;
  std::size_t window_ = submit_wire::kQueryWindow;  // more from the first call on
  submit_wire::QueryAnswers answers_;               // not sent yet
  std::uint64_t answer_bytes_ = 0;                  // the bytes of reply data in answers_
  std::uint64_t watch_bytes_ = 0;             // of the requests since the loop has last answered
  std::map<std::uint64_t, Watched> watches_;  // by the peer's number
  std::stop_source ended_;                    // tells the queries that have not begun
  // Of the questions and of the calls. Each is made when a request first needs it.
  std::array<std::optional<std::shared_ptr<const MessageShape>>, 2> shapes_;
  Signal answered_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
