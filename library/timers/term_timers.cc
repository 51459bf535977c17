#include "library/timers/term_timers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/tick.h"
#include "library/timers/wait_causes.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kTimerLookMin{1};
constexpr std::chrono::milliseconds kExpiryRetryPause{200};
constexpr std::chrono::minutes kDelayToldFor{1};
// Of the leases of each set, and of all deadlines.
constexpr std::size_t kExpiriesInBatch = 256;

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
  const CallLoad calls = term_.calls();
  const std::optional<LeaseClock::Time> until = clock_.look(calls, term_.election_timeout());
  const Countdown::Time wall(seams_.clock.wall_us());
  bool reads = false;
  for (Countdown& set : sets_) reads = set.read_on() || reads;
  if (!is_writing_) {
    std::vector<Countdown::Taken> batch;
    if (until)
      for (Countdown& set : sets_) {
        note_delay(set.take_leases(*until, kExpiriesInBatch, batch), false);
        if (calls.overlap_age >= kLongWait) note_delay(set.overdue(), true);
      }
    if (!reads) take_deadlines(wall, batch);  // an unread deadline may be the earliest (R111)
    take_retries(batch);
    if (!batch.empty()) tasks_.add(commit(std::move(batch)));
  }
  if (reads) return std::chrono::nanoseconds(0);
  auto rest = std::chrono::floor<Countdown::Time>(LeaseClock::kLookInterval);
  if (is_writing_) return rest;
  for (Countdown& set : sets_) rest = std::min(rest, set.rest(wall));
  if (rest.count() > 0) settled_.raise();
  return std::max<Countdown::Time>(rest, until ? kTimerLookMin : 10 * kTimerLookMin);
}

void TermTimers::note_delay(Countdown::Time delay, bool calls_overlap) {
  if (delay < kLongWait) return;
  const std::chrono::nanoseconds now = seams_.clock.now();
  const bool is_new = now >= std::exchange(delay_told_until_, now + kDelayToldFor);
  delay_ = is_new ? delay : std::max(delay_, delay);
  std::vector<Cause> known = term_.wait_causes();
  if (calls_overlap)
    known.push_back({known.front().replica, "a slow call runs, and another may wait for its lock"});
  std::string causes;
  for (const Cause& cause : known)
    if (!cause.text.empty())
      causes += fmt::format("{}on {}, {}", causes.empty() ? "" : "; ", cause.replica, cause.text);
  if (causes.empty())
    causes = "a replica was silent or has ended, or workers are slow to find this leader";
  delay_text_ =
      fmt::format("leases end up to {} s late: {}", delay_ / std::chrono::seconds(1), causes);
  if (is_new) seams_.log(LogLevel::kInfo, delay_text_);
}

std::string TermTimers::lease_delay() const {
  return seams_.clock.now() < delay_told_until_ ? delay_text_ : "";
}

void TermTimers::take_deadlines(Countdown::Time wall, std::vector<Countdown::Taken>& batch) {
  for (std::size_t count = 0; count < kExpiriesInBatch; ++count) {
    Countdown& set = *std::ranges::min_element(sets_, {}, &Countdown::first_deadline);
    if (set.first_deadline() > wall) return;
    batch.push_back(set.take_first_deadline(wall));
  }
}

bool TermTimers::is_in_state(const Expiry& expiry) const {
  return std::ranges::any_of(sets_, [&](const Countdown& set) { return set.still_has(expiry); });
}

// The countdown still counts the timer as taken, so nobody renews it meanwhile.
void TermTimers::try_again_later(Countdown::Taken undone) {
  constexpr unsigned kDoublingsMax = 6;
  const std::chrono::seconds pause(1U << std::min(undone.failures++, kDoublingsMax));
  retries_.emplace(seams_.clock.now() + pause, std::move(undone));
}

void TermTimers::take_retries(std::vector<Countdown::Taken>& batch) {
  for (std::size_t count = 0; count < kExpiriesInBatch && !retries_.empty() &&
                              retries_.begin()->first <= seams_.clock.now();
       ++count) {
    Countdown::Taken due = std::move(retries_.extract(retries_.begin()).mapped());
    if (is_in_state(due.expiry)) batch.push_back(std::move(due));
  }
}

// Each timer has a record of its own, so a skip costs no other timer (R118). The records share
// their writes and syncs.
Task<void> TermTimers::commit(std::vector<Countdown::Taken> batch) {
  is_writing_ = true;
  const std::chrono::nanoseconds began = seams_.clock.now();
  const Countdown::Time late = std::ranges::max_element(batch, {}, &Countdown::Taken::late)->late;
  while (!batch.empty()) {
    std::vector<kj::Promise<Result<TxId>>> commits;
    commits.reserve(batch.size());
    for (const Countdown::Taken& one : batch) commits.push_back(term_.commit(encode(one.expiry)));
    std::vector<Countdown::Taken> failed;
    std::optional<Error> why;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const Result<TxId> committed = co_await kj::mv(commits[i]);
      if (is_stopped_) co_return;
      if (!committed) {
        why = committed.error();
        failed.push_back(std::move(batch[i]));
      } else if (is_in_state(batch[i].expiry)) {
        try_again_later(std::move(batch[i]));
      } else {
        ++expired_;
      }
    }
    batch = std::move(failed);
    if (why) co_await pause_after(*why);
  }
  problem_.reset();
  late_ = late + std::chrono::floor<Countdown::Time>(seams_.clock.now() - began);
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
  for (auto& [due, undone] : std::exchange(retries_, {}))
    retries_.emplace(due - by, std::move(undone));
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
