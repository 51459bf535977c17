#include "library/query/call_runner.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "library/records/query_scope.h"
#include "library/state/submit/submit_queue.h"
#include "varve/calls.h"

namespace varve {
namespace {

// All workers of a cluster may send their heartbeats at once.
constexpr std::uint32_t kCallsAtOnce = 16'384;
constexpr std::chrono::milliseconds kLeasePollInterval{10};

QueryLimits limits_of_calls(QueryLimits limits) {
  limits.queries_max = std::max(limits.queries_max, kCallsAtOnce);
  return limits;
}

std::unexpected<Error> not_called() {
  return fail(ErrorCode::kNotActive, "only a leader with its leader lease answers calls");
}

}  // namespace

detail::CallHook::CallHook(StateMachine& machine) {
  CHECK(std::exchange(MachineHooks::of(machine).calls, this) == nullptr,
        "a state machine has two Calls");
}

detail::SubmitterHook::SubmitterHook(StateMachine& machine) {
  CHECK(std::exchange(MachineHooks::of(machine).submitters, this) == nullptr,
        "a state machine has two SubmitterRules");
}

SchemaInfo schema_of_calls(const StateMachine& machine) {
  const detail::CallHook* const calls = detail::MachineHooks::of(machine).calls;
  return calls == nullptr ? SchemaInfo() : calls->schema();
}

CallRunner::CallRunner(Clock& clock, Workers& workers, const StateMachine& machine,
                       QueryRunner::Views views, QueryLimits limits)
    : clock_(clock),
      machine_(machine),
      views_(std::move(views)),
      runner_(
          clock, workers, std::bind_front(&CallRunner::run, this),
          [this](Freshness wanted) { return view_in_term(wanted); }, limits_of_calls(limits)) {}

void CallRunner::begin_term(Reign reign, std::shared_ptr<const ReignHold> hold,
                            const std::function<void(std::function<void()>)>& beside) {
  hold_ = std::move(hold);
  const std::scoped_lock lock(mutex_);
  term_.reset(new detail::CallTerm(std::move(reign)), [beside](detail::CallTerm* term) {
    beside([owned = std::shared_ptr<detail::CallTerm>(term)] { owned->data.clear(); });
  });
}

void CallRunner::end_term() {
  const std::scoped_lock lock(mutex_);
  term_ = nullptr;
}

void CallRunner::ask(std::vector<Query> calls) {
  if (term_ != nullptr) return runner_.ask(std::move(calls));
  for (const Query& call : calls) call.done(not_called());
}

CallLoad CallRunner::waits_within(const SubmitQueue& writes, TxId applied) {
  const bool is_stalled = std::exchange(applied_, applied) == applied && writes.held_bytes() > 0;
  return {waits_.look(clock_.now(), is_stalled || writes.is_backed_up())};
}

// The leader lease begins a moment after the term. The caller chooses no freshness.
Task<Result<View>> CallRunner::view_in_term(Freshness /*wanted*/) {
  const Latest wanted;
  const std::shared_ptr<detail::CallTerm> term = term_;
  const std::chrono::nanoseconds until = clock_.now() + wanted.within;
  while (term == term_ && hold_ != nullptr && !hold_->holds(clock_.since_boot())) {
    if (clock_.now() >= until) co_return not_called();
    co_await clock_.after(kLeasePollInterval);
  }
  kj::Promise<Result<View>> viewing = views_(wanted);
  Result<View> view = co_await kj::mv(viewing);
  if (term == nullptr || term != term_) co_return not_called();
  co_return view;
}

// On a worker.
Result<Reply> CallRunner::run(const View& view, const Query& query) {
  const detail::CallHook* const calls = detail::MachineHooks::of(machine_).calls;
  if (calls == nullptr) return fail(ErrorCode::kRefused, "this program takes no calls");
  std::unique_lock lock(mutex_);
  const std::shared_ptr<detail::CallTerm> term = term_;
  lock.unlock();
  if (term == nullptr) return not_called();
  const CallWaits::Scope running(waits_);
  Call call(query.caller, view, *term);
  QueryScope scope(machine_, *view.state(), facts_of_state_in(view), query.caller, query.wall_us);
  const auto answer = [&] { return calls->answer(call, as_bytes(query.question)); };
  Result<Reply> reply = reply_of("call", std::cref(answer));
  if (scope.mistake()) return refusal_by_program("call", *scope.mistake());
  if (call.asks_again()) return not_called();
  return reply;
}

}  // namespace varve
