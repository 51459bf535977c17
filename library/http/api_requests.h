// Hands the decoded requests of the HTTP interface to the replica, and brings the results back.
//
// Threads: the loop's of that interface. The replica's completions come on another thread, so the
//          LoopThread must outlive the replica.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/real/loop_thread.h"
#include "base/task.h"
#include "library/http/api_codec.h"
#include "varve/replica.h"

namespace varve {

struct ApiReplica {
  Replica& replica;
  // As Engine::try_submit(), in the name of a peer. `id` may be null.
  std::function<bool(const std::string& peer, const SubmissionId* id, Bytes, Engine::Completion)>
      try_submit;
};

class ApiRequests {
 public:
  ApiRequests(LoopThread& loop, ApiReplica replica) : loop_(loop), replica_(std::move(replica)) {}

  // The arguments outlive the task. kOutOfOrder for a query: the log does not reach `at_least`.
  kj::Promise<Result<Answer>> run(ApiRoute route, const ApiRequest& request,
                                  const std::string& peer);

 private:
  using Open = std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Result<Answer>>>>;

  // Resolves with the first result that `start`'s completion gets, or with `late`.
  Task<Result<Answer>> await(std::chrono::seconds timeout, ErrorCode late,
                             const std::function<void(QueryCompletion)>& start);
  kj::Promise<Result<Answer>> query(const ApiRequest& request, Freshness wanted);
  kj::Promise<Result<Answer>> wait_for_change(const ApiRequest& request);
  kj::Promise<Result<Answer>> submit(const ApiRequest& request, const std::string& peer);
  Task<Result<Answer>> read(const ApiRequest& request);

  LoopThread& loop_;
  const ApiReplica replica_;
  const std::shared_ptr<Open> open_ = std::make_shared<Open>();
  std::uint64_t started_ = 0;
};

}  // namespace varve
