// Hands the decoded requests of the HTTP interface to the replica, and brings the results back.
//
// Threads: each thread of the port has one ApiRequests. The replica's completions come on its loop.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/task.h"
#include "library/http/api_codec.h"
#include "library/port/io_link.h"
#include "library/port/shared_async_mutex.h"
#include "library/query/query_inbox.h"
#include "library/query/watches.h"
#include "library/state/submit/submit_queue.h"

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
  // Of all threads.
  struct Shared {
    const ReplicaEntries replica;
    const AnswerBudget budget_of_queries;
    const AnswerBudget budget_of_writes;
    const std::chrono::milliseconds query_time_max;
    // That the replica has, also of clients that have left. Its loop counts them down.
    const std::shared_ptr<std::atomic<std::size_t>> writes =
        std::make_shared<std::atomic<std::size_t>>(0);
    SharedAsyncMutex writers_line{};  // of the writes that wait for room
    SharedAsyncMutex readers_line{};  // of the queries whose answers have found no room
  };

  // `shared` outlives this object.
  ApiRequests(Shared& shared, std::shared_ptr<IoLink> link)
      : shared_(shared), link_(std::move(link)) {}

  // `request` outlives the task. kOutOfOrder for a query: the log does not reach `at_least`.
  kj::Promise<Result<ApiAnswer>> run(ApiRoute route, const ApiRequest& request);

  // Readers cannot take the memory of writers.
  const AnswerBudget& room_of(ApiRoute route) const {
    return only_reads(route) ? shared_.budget_of_queries : shared_.budget_of_writes;
  }

 private:
  using Done = std::function<void(Result<ApiAnswer>)>;
  using Open = std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Result<ApiAnswer>>>>;
  // What one run of a query or a call has of its room. The replica's loop owns it during the run.
  struct Claim {
    AnswerBudget::Share reserved;
    std::size_t wanted_bytes = 0;  // of an answer that has not fit
  };

  // Resolves with the first result that `start`'s completion gets on the loop, or with `late`.
  Task<Result<ApiAnswer>> await(std::chrono::seconds timeout, ErrorCode late,
                                const std::function<void(Done)>& start);
  std::chrono::seconds timeout_of_run() const;
  QueryCompletion within_room(ApiRoute route, std::shared_ptr<Claim> claim, Done done) const;
  Task<Result<ApiAnswer>> query(const ApiRequest& request, Freshness wanted);
  kj::Promise<Result<ApiAnswer>> wait_for_change(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> submit(const ApiRequest& request);
  bool takes_write();
  Task<bool> wait_for_room();
  Task<Result<ApiAnswer>> submit_later(const ApiRequest& request);
  kj::Promise<Result<ApiAnswer>> read(const ApiRequest& request);
  Task<Result<ApiAnswer>> read_now(const ApiRequest& request);
  Task<AnswerBudget::Share> reserve_room(std::size_t bytes);

  Shared& shared_;
  const ReplicaEntries replica_ = shared_.replica;
  const std::shared_ptr<IoLink> link_;
  Clock& clock_ = link_->clock();
  const std::shared_ptr<Open> open_ = std::make_shared<Open>();
  std::uint64_t started_ = 0;
};

}  // namespace varve
