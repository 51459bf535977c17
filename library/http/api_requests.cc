#include "library/http/api_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"
#include "library/server/admission.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApiAnswerTimeout{30};
constexpr std::chrono::seconds kApiAdmissionTimeout{1};
constexpr std::chrono::seconds kApiAnswerBudgetTimeout{10};
constexpr std::chrono::milliseconds kApiBudgetPollInterval{5};

bool failed_with(const Result<ApiAnswer>& answer, ErrorCode code) {
  return !answer && answer.error().code() == code;
}

ApiAnswer api_answer_of(std::shared_ptr<SharedAnswer> large, bool is_repeat = false) {
  ApiAnswer answer({large->answer.txid, {}}, is_repeat);
  answer.large = std::move(large);
  return answer;
}

Result<ApiAnswer> admitted_to(const AnswerBudget& room, std::shared_ptr<SharedAnswer> large,
                              const AnswerBudget::Share& reserved = nullptr) {
  if (!room.admit(*large, reserved)) return fail(AnswerBudget::no_room().with_code(kApiNoRoom));
  return api_answer_of(std::move(large));
}

Result<ApiAnswer> answer_to_write(Result<Committed> result, bool is_repeat,
                                  const AnswerBudget& room) {
  if (!result) return fail(result.error());
  Answer reply{result->txid, std::move(result->reply)};
  if (!AnswerBudget::is_large(reply)) return ApiAnswer(std::move(reply), is_repeat);
  const auto large = std::make_shared<SharedAnswer>(std::move(reply));
  if (room.admit(*large)) return api_answer_of(large, is_repeat);
  return fail(ErrorCode::kOutcomeUnknown,
              fmt::format("it is committed as txid {}, but too many bytes of answers wait for "
                          "their clients: only a repeat with its number or key gets the reply",
                          result->txid.value));
}

}  // namespace

// `start` is called before this returns.
Task<Result<ApiAnswer>> ApiRequests::await(std::chrono::seconds timeout, ErrorCode late,
                                           const std::function<void(Done)>& start) {
  const std::uint64_t number = ++started_;
  auto result = kj::newPromiseAndFulfiller<Result<ApiAnswer>>();
  open_->emplace(number, kj::mv(result.fulfiller));
  KJ_DEFER(open_->erase(number));
  start([link = link_, all = std::weak_ptr(open_), number](Result<ApiAnswer> answer) {
    link->to_thread([all, number, answer = std::move(answer)]() mutable {
      if (const std::shared_ptr<Open> open = all.lock(); open != nullptr && open->contains(number))
        open->at(number)->fulfill(std::move(answer));
    });
  });
  kj::Promise<Result<ApiAnswer>> expiry =
      clock_.after(timeout).then([timeout, late]() -> Result<ApiAnswer> {
        return fail(late, fmt::format("no answer within {} s", timeout.count()));
      });
  Result<ApiAnswer> answer = co_await result.promise.exclusiveJoin(kj::mv(expiry));
  if (answer || answer.error().code() != ErrorCode::kPermission) co_return answer;
  // The client has its rights, so it shall try another replica.
  co_return fail(ErrorCode::kBusy, "the leader refuses this replica: " + answer.error().text());
}

// A client repeats its request after a timeout, so a run must meet query_time_max first (Q18).
std::chrono::seconds ApiRequests::timeout_of_run() const {
  constexpr std::chrono::seconds kBesideRun{20};
  return std::max(kApiAnswerTimeout,
                  std::chrono::ceil<std::chrono::seconds>(shared_.query_time_max) + kBesideRun);
}

kj::Promise<Result<ApiAnswer>> ApiRequests::run(ApiRoute route, const ApiRequest& request) {
  if (route == ApiRoute::kSubmit && !shared_.writers_line.taken() && takes_write())
    return submit(request);
  if (route == ApiRoute::kSubmit) return submit_later(request);
  if (only_reads(route)) return read(request);
  return await(timeout_of_run(), ErrorCode::kOutcomeUnknown, [&](Done done) {
    replica_.queries.add({.question = request.bytes,
                          .wanted = Latest(),
                          .done = within_room(route, std::make_shared<Claim>(), std::move(done)),
                          .is_call = true,
                          .caller = request.peer,
                          .is_of_peer = true});
  });
}

// A large answer counts from the moment at which it leaves the replica's loop.
QueryCompletion ApiRequests::within_room(ApiRoute route, std::shared_ptr<Claim> claim,
                                         Done done) const {
  return [room = room_of(route), claim = std::move(claim),
          done = std::move(done)](Result<Answer> answer) {
    const AnswerBudget::Share reserved = std::move(claim->reserved);
    if (!answer || !AnswerBudget::is_large(*answer)) return done(std::move(answer));
    claim->wanted_bytes = answer->reply.data.size();
    done(admitted_to(room, std::make_shared<SharedAnswer>(*std::move(answer)), reserved));
  };
}

// Under overload a longer queue would hold only the writes of clients that have given up (U20).
bool ApiRequests::takes_write() {
  return *shared_.writes < 2 * replica_.writes.soon_applied;
}

Task<bool> ApiRequests::wait_for_room() {
  const SharedAsyncMutex::Turn turn = co_await shared_.writers_line.take(*link_);
  while (!takes_write()) co_await clock_.after(kApiBudgetPollInterval);
  co_return true;
}

Task<Result<ApiAnswer>> ApiRequests::submit_later(const ApiRequest& request) {
  kj::Promise<bool> late = clock_.after(kApiAdmissionTimeout).then([] { return false; });
  const bool has_room = co_await late.exclusiveJoin(wait_for_room());
  if (!has_room) co_return fail(kApiNoRoom, "not submitted: too many writes wait for apply()");
  co_return co_await submit(request);
}

kj::Promise<Result<ApiAnswer>> ApiRequests::submit(const ApiRequest& request) {
  SubmitQueue& queue = replica_.writes;
  Submission submission = checked(replica_.machine, queue,
                                  {.transaction = as_bytes(request.bytes),
                                   .id = request.id ? &*request.id : nullptr,
                                   .peer = &request.peer,
                                   .unfit = request.unfit});
  // Only a numbered write may be a repeat. Any other need not wait behind the writes of others.
  if (submission.unfit && !request.id) return Result<ApiAnswer>(fail(*submission.unfit));
  return await(kApiAnswerTimeout, ErrorCode::kOutcomeUnknown, [&](Done done) {
    Engine::Completion answer = [done = std::move(done), writes = shared_.writes,
                                 room = shared_.budget_of_writes,
                                 &queue](Result<Committed> result) {
      --*writes;
      done(answer_to_write(std::move(result), queue.tells_repeat, room));
    };
    ++*shared_.writes;
    if (queue.submit(std::move(submission), answer, SubmitQueue::Full::kRefuse)) return;
    --*shared_.writes;
    open_->at(started_)->fulfill(
        fail(kApiNoRoom, "not submitted: the queue is full (queue_bytes_max)"));
  });
}

// An answer that does not fit is dropped, because keeping it would need the room. The query then
// waits for room of that size, and runs again (Q12).
Task<Result<ApiAnswer>> ApiRequests::query(const ApiRequest& request, Freshness wanted) {
  const auto claim = std::make_shared<Claim>();
  // A wait for changes ends when its client leaves. Other queries save this allocation.
  std::stop_source left =
      request.is_of_state ? std::stop_source() : std::stop_source(std::nostopstate);
  KJ_DEFER(left.request_stop());
  const std::function<void(Done)> run_once = [&](Done done) {
    replica_.queries.add({.question = request.bytes,
                          .wanted = wanted,
                          .done = within_room(ApiRoute::kQuery, claim, std::move(done)),
                          .caller = request.peer,
                          .is_of_peer = true,
                          .abandoned = left.get_token(),
                          .is_of_state = request.is_of_state});
  };
  Result<ApiAnswer> answer = co_await await(timeout_of_run(), ErrorCode::kBusy, run_once);
  const std::chrono::nanoseconds until = clock_.now() + kApiAnswerBudgetTimeout;
  while (failed_with(answer, kApiNoRoom) && clock_.now() < until) {
    kj::Promise<AnswerBudget::Share> late =
        clock_.after(until - clock_.now()).then([] { return AnswerBudget::Share(); });
    claim->reserved = co_await late.exclusiveJoin(reserve_room(claim->wanted_bytes));
    if (claim->reserved == nullptr) break;
    answer = co_await await(timeout_of_run(), ErrorCode::kBusy, run_once);
  }
  co_return answer;
}

Task<AnswerBudget::Share> ApiRequests::reserve_room(std::size_t bytes) {
  const std::shared_ptr<const void> place = shared_.budget_of_queries.join_line();
  const SharedAsyncMutex::Turn turn = co_await shared_.readers_line.take(*link_);
  while (true) {
    if (AnswerBudget::Share reserved = shared_.budget_of_queries.reserve(bytes)) co_return reserved;
    co_await clock_.after(kApiBudgetPollInterval);
  }
}

kj::Promise<Result<ApiAnswer>> ApiRequests::wait_for_change(const ApiRequest& request) {
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  QueryWatch watch;
  kj::Promise<Result<ApiAnswer>> changed = await(request.wait, ErrorCode::kBusy, [&](Done done) {
    const auto take = [room = shared_.budget_of_queries,
                       done = std::move(done)](Result<std::shared_ptr<SharedAnswer>> shared) {
      if (!shared) return done(fail(shared.error()));
      if (!AnswerBudget::is_large((*shared)->answer)) return done((*shared)->answer);
      done(admitted_to(room, *std::move(shared)));
    };
    watch = replica_.watches.start_shared(
        as_bytes(request.bytes), take, {at_least == nullptr ? TxId() : at_least->txid, request.tag},
        request.peer);
  });
  return changed.attach(std::move(watch));
}

// A wait without a change ends with a query, so that the unchanged answer is proved too. It is no
// task, because a task's frame would be the largest part of a waiting request.
kj::Promise<Result<ApiAnswer>> ApiRequests::read(const ApiRequest& request) {
  if (request.tag == 0) return read_now(request);
  return wait_for_change(request).then(
      [this, &request](Result<ApiAnswer>&& changed) -> kj::Promise<Result<ApiAnswer>> {
        if (failed_with(changed, ErrorCode::kBusy) || failed_with(changed, kApiNoRoom))
          return read_now(request);
        return std::move(changed);
      });
}

Task<Result<ApiAnswer>> ApiRequests::read_now(const ApiRequest& request) {
  Result<ApiAnswer> answer = co_await query(request, request.wanted);
  const auto* const at_least = std::get_if<AtLeast>(&request.wanted);
  if (!failed_with(answer, ErrorCode::kBusy) || at_least == nullptr) co_return answer;
  const Freshness latest = Latest();
  CO_ASSIGN_OR_RETURN(ApiAnswer newest, co_await query(request, latest));
  if (newest.txid >= at_least->txid) co_return newest;
  co_return fail(ErrorCode::kOutOfOrder,
                 fmt::format("at_least: the log ends at txid {}", newest.txid.value));
}

}  // namespace varve
