#include "library/http/api_requests.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApiAnswerTimeout{30};

}  // namespace

// `start` is called before this returns.
Task<Result<Answer>> ApiRequests::await(std::chrono::seconds timeout, ErrorCode late,
                                        const std::function<void(QueryCompletion)>& start) {
  const std::uint64_t number = ++started_;
  auto result = kj::newPromiseAndFulfiller<Result<Answer>>();
  open_->emplace(number, kj::mv(result.fulfiller));
  KJ_DEFER(open_->erase(number));
  start([&loop = loop_, all = std::weak_ptr(open_), number](Result<Answer> answer) {
    loop.post([all, number, answer = std::move(answer)]() mutable {
      if (const std::shared_ptr<Open> open = all.lock(); open != nullptr && open->contains(number))
        open->at(number)->fulfill(std::move(answer));
    });
  });
  kj::Promise<Result<Answer>> expiry =
      loop_.seams().clock.after(timeout).then([timeout, late]() -> Result<Answer> {
        return fail(late, fmt::format("no answer within {} s", timeout.count()));
      });
  Result<Answer> answer = co_await result.promise.exclusiveJoin(kj::mv(expiry));
  if (answer || answer.error().code() != ErrorCode::kPermission) co_return answer;
  // The client has its rights, so it shall try another replica.
  co_return fail(ErrorCode::kBusy, "the leader refuses this replica: " + answer.error().text());
}

kj::Promise<Result<Answer>> ApiRequests::run(ApiRoute route, const ApiRequest& request,
                                             const std::string& peer) {
  if (route == ApiRoute::kSubmit) return submit(request, peer);
  if (route == ApiRoute::kQuery) return read(request);
  return await(kApiAnswerTimeout, ErrorCode::kOutcomeUnknown, [&](QueryCompletion done) {
    replica_.replica.call_leader(as_bytes(request.bytes), peer, std::move(done));
  });
}

kj::Promise<Result<Answer>> ApiRequests::submit(const ApiRequest& request,
                                                const std::string& peer) {
  return await(kApiAnswerTimeout, ErrorCode::kOutcomeUnknown, [&](const QueryCompletion& done) {
    const auto answer = [done](Result<Committed> result) {
      done(result ? Result<Answer>(Answer{result->txid, std::move(result->reply)})
                  : fail(result.error()));
    };
    if (!replica_.try_submit(peer, request.id ? &*request.id : nullptr, as_bytes(request.bytes),
                             answer))
      done(fail(ErrorCode::kBusy, "not submitted: the queue is full (queue_bytes_max)"));
  });
}

kj::Promise<Result<Answer>> ApiRequests::query(const ApiRequest& request, Freshness wanted) {
  return await(kApiAnswerTimeout, ErrorCode::kBusy, [&](QueryCompletion done) {
    replica_.replica.query(as_bytes(request.bytes), wanted, std::move(done));
  });
}

kj::Promise<Result<Answer>> ApiRequests::wait_for_change(const ApiRequest& request) {
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  QueryWatch watch;
  kj::Promise<Result<Answer>> changed =
      await(request.wait, ErrorCode::kBusy, [&](QueryCompletion done) {
        watch = replica_.replica.watch_query(
            as_bytes(request.bytes), std::move(done),
            {at_least == nullptr ? TxId() : at_least->txid, request.tag});
      });
  return changed.attach(std::move(watch));
}

// A wait without a change ends with a query, so that the unchanged answer is proved too.
Task<Result<Answer>> ApiRequests::read(const ApiRequest& request) {
  const auto is_final = [](const Result<Answer>& one) {
    return one || one.error().code() != ErrorCode::kBusy;
  };
  if (request.tag != 0) {
    Result<Answer> changed = co_await wait_for_change(request);
    if (is_final(changed)) co_return changed;
  }
  Result<Answer> answer = co_await query(request, request.wanted);
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  if (is_final(answer) || at_least == nullptr) co_return answer;
  const Freshness latest = Latest();
  CO_ASSIGN_OR_RETURN(Answer newest, co_await query(request, latest));
  if (newest.txid >= at_least->txid) co_return newest;
  co_return fail(ErrorCode::kOutOfOrder,
                 fmt::format("at_least: the log ends at txid {}", newest.txid.value));
}

}  // namespace varve
