// Hands the decoded requests of the HTTP interface to the replica, and brings the results back.
//
// Threads: the loop's of that interface. The replica's completions come on another thread, so the
//          LoopThread must outlive the replica.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/real/loop_thread.h"
#include "base/task.h"
#include "base/turns.h"
#include "library/http/api_codec.h"
#include "library/query/query_inbox.h"
#include "library/query/watches.h"
#include "library/state/submit_queue.h"

namespace varve {

// The ways into a replica. Any thread may use them, and their completions come on its loop.
struct ReplicaEntries {
  const StateMachine& machine;
  SubmitQueue& writes;
  QueryInbox& queries;
  Watches& watches;
};

class ApiRequests {
 public:
  ApiRequests(LoopThread& loop, ReplicaEntries replica, std::uint64_t answer_bytes_max)
      : loop_(loop),
        replica_(replica),
        room_of_queries_(AnswerRoom::of_queries(answer_bytes_max)),
        room_of_writers_(AnswerRoom::of_effects(answer_bytes_max)) {}

  // `request` outlives the task. kOutOfOrder for a query: the log does not reach `at_least`.
  kj::Promise<Result<ApiAnswer>> run(ApiRoute route, const ApiRequest& request);

  // Readers cannot take the memory of writers.
  const AnswerRoom& room_of(ApiRoute route) const {
    return route == ApiRoute::kQuery ? room_of_queries_ : room_of_writers_;
  }

 private:
  using Done = std::function<void(Result<ApiAnswer>)>;
  using Open = std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Result<ApiAnswer>>>>;
  // What one run of a query or a call has of its room. The replica's loop owns it during the run.
  struct Claim {
    AnswerRoom::Share reserved;
    std::size_t wanted_bytes = 0;  // of an answer that has not fit
  };

  // Resolves with the first result that `start`'s completion gets, or with `late`.
  Task<Result<ApiAnswer>> await(std::chrono::seconds timeout, ErrorCode late,
                                const std::function<void(Done)>& start);
  QueryCompletion within_room(ApiRoute route, std::shared_ptr<Claim> claim, Done done) const;
  Task<Result<ApiAnswer>> query(const ApiRequest& request, Freshness wanted);
  kj::Promise<Result<ApiAnswer>> wait_for_change(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> submit(const ApiRequest& request);
  bool takes_write();
  Task<bool> wait_for_room();
  Task<Result<ApiAnswer>> submit_later(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> read(const ApiRequest& request);
  Task<Result<ApiAnswer>> read_now(const ApiRequest& request);
  Task<AnswerRoom::Share> reserve_room(std::size_t bytes);

  LoopThread& loop_;
  const ReplicaEntries replica_;
  const std::shared_ptr<Open> open_ = std::make_shared<Open>();
  std::uint64_t started_ = 0;
  // That the replica has, also of clients that have left. It counts them down on its own thread.
  const std::shared_ptr<std::atomic<std::size_t>> writes_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  Turns line_;          // of the writes that wait for room
  Turns readers_line_;  // of the queries whose answers have found no room
  const AnswerRoom room_of_queries_;
  const AnswerRoom room_of_writers_;
};

}  // namespace varve
