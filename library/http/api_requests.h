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
#include <optional>
#include <string>

#include "base/real/loop_thread.h"
#include "base/task.h"
#include "base/turns.h"
#include "library/http/api_codec.h"
#include "varve/replica.h"

namespace varve {

class ApiRequests {
 public:
  ApiRequests(LoopThread& loop, Replica& replica) : loop_(loop), replica_(replica) {}

  // `request` outlives the task. kOutOfOrder for a query: the log does not reach `at_least`.
  kj::Promise<Result<ApiAnswer>> run(ApiRoute route, const ApiRequest& request);

  // Readers cannot take the memory of writers.
  const AnswerRoom& room_of(ApiRoute route) const {
    return route == ApiRoute::kQuery ? room_of_queries_ : room_of_writers_;
  }

 private:
  using Done = std::function<void(Result<ApiAnswer>)>;
  using Open = std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Result<ApiAnswer>>>>;

  // Resolves with the first result that `start`'s completion gets, or with `late`.
  Task<Result<ApiAnswer>> await(std::chrono::seconds timeout, ErrorCode late,
                                const std::function<void(Done)>& start);
  QueryCompletion within_room(ApiRoute route, Done done) const;
  kj::Promise<Result<ApiAnswer>> query(const ApiRequest& request, Freshness wanted);
  kj::Promise<Result<ApiAnswer>> wait_for_change(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> submit(const ApiRequest& request);
  bool takes_write();
  Task<bool> wait_for_room();
  Task<Result<ApiAnswer>> submit_later(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> read(const ApiRequest& request);
  Task<Result<ApiAnswer>> read_now(const ApiRequest& request);
  Task<std::optional<Turns::Turn>> wait_for_room_of_queries();

  LoopThread& loop_;
  Replica& replica_;
  const std::shared_ptr<Open> open_ = std::make_shared<Open>();
  std::uint64_t started_ = 0;
  // That the replica has, also of clients that have left. It counts them down on its own thread.
  const std::shared_ptr<std::atomic<std::size_t>> writes_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  Turns line_;          // of the writes that wait for room
  Turns readers_line_;  // of the queries whose answers have found no room
  const AnswerRoom room_of_queries_{AnswerRoom::kBytesOfQueries};
  const AnswerRoom room_of_writers_{AnswerRoom::kBytesOfEffects};
};

}  // namespace varve
