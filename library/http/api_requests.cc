#include "library/http/api_requests.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "library/peer_requests.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApiAnswerTimeout{30};
constexpr std::chrono::seconds kApiAdmissionTimeout{1};

}  // namespace

// `start` is called before this returns.
Task<Result<ApiAnswer>> ApiRequests::await(std::chrono::seconds timeout, ErrorCode late,
                                           const std::function<void(Done)>& start) {
  const std::uint64_t number = ++started_;
  auto result = kj::newPromiseAndFulfiller<Result<ApiAnswer>>();
  open_->emplace(number, kj::mv(result.fulfiller));
  KJ_DEFER(open_->erase(number));
  start([&loop = loop_, all = std::weak_ptr(open_), number](Result<ApiAnswer> answer) {
    loop.post([all, number, answer = std::move(answer)]() mutable {
      if (const std::shared_ptr<Open> open = all.lock(); open != nullptr && open->contains(number))
        open->at(number)->fulfill(std::move(answer));
    });
  });
  kj::Promise<Result<ApiAnswer>> expiry =
      loop_.seams().clock.after(timeout).then([timeout, late]() -> Result<ApiAnswer> {
        return fail(late, fmt::format("no answer within {} s", timeout.count()));
      });
  Result<ApiAnswer> answer = co_await result.promise.exclusiveJoin(kj::mv(expiry));
  if (answer || answer.error().code() != ErrorCode::kPermission) co_return answer;
  // The client has its rights, so it shall try another replica.
  co_return fail(ErrorCode::kBusy, "the leader refuses this replica: " + answer.error().text());
}

kj::Promise<Result<ApiAnswer>> ApiRequests::run(ApiRoute route, const ApiRequest& request,
                                                const std::string& peer) {
  if (route == ApiRoute::kSubmit && !line_.taken() && takes_write()) return submit(request, peer);
  if (route == ApiRoute::kSubmit) return submit_later(request, peer);
  if (route == ApiRoute::kQuery) return read(request);
  return await(kApiAnswerTimeout, ErrorCode::kOutcomeUnknown, [&](Done done) {
    replica_.call_leader(as_bytes(request.bytes), peer, std::move(done));
  });
}

// Under overload a longer queue would hold only the writes of clients that have given up (U20).
bool ApiRequests::takes_write() {
  return *writes_ < 2 * soon_applied_by(replica_);
}

Task<bool> ApiRequests::wait_for_room() {
  const Turns::Turn turn = co_await line_.take();
  while (!takes_write()) co_await loop_.seams().clock.after(std::chrono::milliseconds(5));
  co_return true;
}

Task<Result<ApiAnswer>> ApiRequests::submit_later(const ApiRequest& request,
                                                  const std::string& peer) {
  kj::Promise<bool> late =
      loop_.seams().clock.after(kApiAdmissionTimeout).then([] { return false; });
  const bool has_room = co_await late.exclusiveJoin(wait_for_room());
  if (!has_room) co_return fail(kApiNoRoom, "not submitted: too many writes wait for apply()");
  co_return co_await submit(request, peer);
}

kj::Promise<Result<ApiAnswer>> ApiRequests::submit(const ApiRequest& request,
                                                   const std::string& peer) {
  return await(kApiAnswerTimeout, ErrorCode::kOutcomeUnknown, [&](const Done& done) {
    ++*writes_;
    const auto answer = [done, writes = writes_](Result<Committed> result, bool is_repeat) {
      --*writes;
      if (!result) return done(fail(result.error()));
      done(ApiAnswer({result->txid, std::move(result->reply)}, is_repeat));
    };
    if (!try_submit_as(replica_, {peer, request.id ? &*request.id : nullptr,
                                  as_bytes(request.bytes), request.unfit, answer}))
      answer(fail(kApiNoRoom, "not submitted: the queue is full (queue_bytes_max)"), false);
  });
}

kj::Promise<Result<ApiAnswer>> ApiRequests::query(const ApiRequest& request, Freshness wanted) {
  return await(kApiAnswerTimeout, ErrorCode::kBusy, [&](Done done) {
    replica_.query(as_bytes(request.bytes), wanted, std::move(done));
  });
}

kj::Promise<Result<ApiAnswer>> ApiRequests::wait_for_change(const ApiRequest& request) {
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  QueryWatch watch;
  kj::Promise<Result<ApiAnswer>> changed = await(request.wait, ErrorCode::kBusy, [&](Done done) {
    watch = replica_.watch_query(as_bytes(request.bytes), std::move(done),
                                 {at_least == nullptr ? TxId() : at_least->txid, request.tag});
  });
  return changed.attach(std::move(watch));
}

// A wait without a change ends with a query, so that the unchanged answer is proved too.
Task<Result<ApiAnswer>> ApiRequests::read(const ApiRequest& request) {
  const auto is_final = [](const Result<ApiAnswer>& one) {
    return one || one.error().code() != ErrorCode::kBusy;
  };
  if (request.tag != 0) {
    Result<ApiAnswer> changed = co_await wait_for_change(request);
    if (is_final(changed)) co_return changed;
  }
  Result<ApiAnswer> answer = co_await query(request, request.wanted);
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  if (is_final(answer) || at_least == nullptr) co_return answer;
  const Freshness latest = Latest();
  CO_ASSIGN_OR_RETURN(ApiAnswer newest, co_await query(request, latest));
  if (newest.txid >= at_least->txid) co_return newest;
  co_return fail(ErrorCode::kOutOfOrder,
                 fmt::format("at_least: the log ends at txid {}", newest.txid.value));
}

}  // namespace varve
