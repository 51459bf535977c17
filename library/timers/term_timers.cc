#include "library/timers/term_timers.h"

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/tick.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kTimerLookMin{1};
constexpr std::chrono::milliseconds kExpiryRetryPause{200};

}  // namespace

TermTimers::TermTimers(Seams seams, const StateMachine& machine, Term term)
    : seams_(seams), machine_(machine), term_(std::move(term)), clock_(seams.clock, term_.hold) {
  for (detail::TimerSet* set : detail::TimerSet::all_of(machine)) sets_.emplace_back(*set, clock_);
  tasks_.add(run());
}

void TermTimers::stop() {
  is_stopped_ = true;
  for (Countdown& set : sets_) set.stop();
  settled_.raise();
}

Task<void> TermTimers::run() {
  while (!is_stopped_) {
    const std::chrono::nanoseconds pause = look();
    co_await written_.wait().exclusiveJoin(at_tick_within(seams_.clock, pause));
  }
}

// Returns the time until the next look.
std::chrono::nanoseconds TermTimers::look() {
  const std::optional<LeaseClock::Time> until =
      clock_.look(term_.calls(), term_.election_timeout());
  const Countdown::Time wall(seams_.clock.wall_us());
  if (!may_expire_ && !is_writing_ && detail::TimerSet::timers_of(machine_) > 0)
    tasks_.add(allow_expiries());
  bool reads = false;
  for (Countdown& set : sets_) reads = set.read_on() || reads;
  for (std::size_t tried = 0; may_expire_ && !is_writing_ && tried < sets_.size(); ++tried) {
    Countdown::Batch batch = sets_.front().take_due(until, wall);
    sets_.splice(sets_.end(), sets_, sets_.begin());
    if (!batch.expiry.timers.empty()) tasks_.add(commit(std::move(batch)));
  }
  if (reads) return std::chrono::nanoseconds(0);
  auto rest = std::chrono::floor<Countdown::Time>(LeaseClock::kLookInterval);
  if (is_writing_) return rest;
  for (Countdown& set : sets_) rest = std::min(rest, set.rest(wall));
  if (rest.count() > 0) settled_.raise();
  return std::max<Countdown::Time>(rest, until ? kTimerLookMin : 10 * kTimerLookMin);
}

Task<void> TermTimers::allow_expiries() {
  is_writing_ = true;
  const Result<void> allowed = co_await term_.allow_expiries();
  if (allowed)
    problem_.reset();
  else
    co_await pause_after(allowed.error());
  may_expire_ = allowed.has_value();
  is_writing_ = false;
  written_.raise();
}

Task<void> TermTimers::commit(Countdown::Batch batch) {
  is_writing_ = true;
  const std::chrono::nanoseconds began = seams_.clock.now();
  while (true) {
    kj::Promise<Result<TxId>> committing = term_.commit(encode(batch.expiry));
    const Result<TxId> committed = co_await kj::mv(committing);
    if (is_stopped_) co_return;
    if (committed) break;
    co_await pause_after(committed.error());
  }
  problem_.reset();
  expired_ += batch.expiry.timers.size();
  late_ = batch.late + std::chrono::floor<Countdown::Time>(seams_.clock.now() - began);
  is_writing_ = false;
  written_.raise();
}

// kBusy passes by itself.
kj::Promise<void> TermTimers::pause_after(const Error& why) {
  if (why.code() != ErrorCode::kBusy && !is_stopped_) {
    const Error problem = why.within("timers are kept, but cannot expire");
    if (!std::exchange(problem_, problem)) seams_.log(LogLevel::kError, problem.text());
    settled_.raise();
  }
  return seams_.clock.after(kExpiryRetryPause);
}

Task<Result<void>> TermTimers::advance(std::chrono::nanoseconds by) {
  if (!is_stopped_) look();  // an interruption before this call must not undo it
  clock_.advance(by);
  written_.raise();
  if (!is_stopped_) co_await settled_.wait();
  if (is_stopped_) co_return fail(ErrorCode::kNotActive, "the term has ended while timers expired");
  co_return problem_ ? fail(*problem_) : ok();
}

void TermTimers::report(Status::Timing& timers) const {
  timers.expired = expired_;
  timers.late = late_;
}

}  // namespace varve
