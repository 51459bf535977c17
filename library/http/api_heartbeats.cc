#include "library/http/api_heartbeats.h"

#include <chrono>
#include <optional>

#include "base/clock.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApiHeartbeatWriteTimeout{10};

}  // namespace

Task<ApiResponse> ApiHeartbeats::send_during(kj::Promise<ApiResponse> running, HttpStream& stream,
                                             ApiRoute route, const ApiRequest& request) {
  Clock& clock = link_->clock();
  std::optional<ApiResponse> response;
  kj::ForkedPromise<void> ended =
      running.then([&response](ApiResponse&& made) { response = std::move(made); }).fork();
  // The client expects no byte while its query waits for a change.
  std::chrono::nanoseconds pause = request.heartbeat_interval;
  if (request.tag != 0) pause += request.wait;
  for (std::uint32_t left = request.heartbeats; left > 0 && !response; --left) {
    kj::Promise<bool> due =
        clock.after(std::exchange(pause, request.heartbeat_interval)).then([this, route] {
          return is_at_work(route);
        });
    const bool sends = co_await due.exclusiveJoin(ended.addBranch().then([] { return false; }));
    if (!sends) continue;
    // As each broken connection does, a client that does not read ends with an exception.
    co_await stream.send_continue().exclusiveJoin(clock.after(kApiHeartbeatWriteTimeout).then([] {
      kj::throwFatalException(KJ_EXCEPTION(DISCONNECTED, "the client does not read"));
    }));
  }
  co_await ended.addBranch();
  co_return std::move(response).value_or(ApiResponse());
}

// The answer comes from the loop, so a replica whose loop hangs is silent (U21). So is a replica
// that keeps a call while it finds no leader.
Task<bool> ApiHeartbeats::is_at_work(ApiRoute route) {
  const std::uint64_t number = ++asked_;
  auto answer = kj::newPromiseAndFulfiller<bool>();
  asking_->emplace(number, kj::mv(answer.fulfiller));
  KJ_DEFER(asking_->erase(number));
  link_->to_loop([link = link_, &replica = replica_, all = std::weak_ptr(asking_), route, number] {
    const bool works =
        route != ApiRoute::kCall || (replica.can_answer_calls && replica.can_answer_calls());
    link->to_thread([all, number, works] {
      if (const std::shared_ptr<Asking> asking = all.lock(); asking && asking->contains(number))
        asking->at(number)->fulfill(bool{works});
    });
  });
  co_return co_await kj::mv(answer.promise);
}

}  // namespace varve
