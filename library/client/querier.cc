#include "library/client/querier.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/check.h"

namespace varve {
namespace {

// The backoff before a query that has failed at every replica is sent again.
constexpr std::chrono::milliseconds kQueryPauseMin{50};
constexpr std::chrono::milliseconds kQueryPauseMax{500};

// A reader of changes looks this long for a replica that can continue its cursor (C4).
constexpr std::chrono::seconds kCursorSearchTime{5};

bool is_the_querys_own_fault(const Query& query, ErrorCode code) {
  if (query.is_of_state && (code == ErrorCode::kInvalidArgument || code == ErrorCode::kPermission))
    return true;
  return code == ErrorCode::kRefused || code == ErrorCode::kTooLarge;
}

}  // namespace

Querier::Querier(Seams seams, ReplicaConnections& connections, std::chrono::nanoseconds patience,
                 bool is_for_calls)
    : seams_(seams),
      connections_(connections),
      timeout_(patience),
      is_for_calls_(is_for_calls),
      taste_(seams.random.uuid().low),
      pauses_(seams.random, kQueryPauseMin, kQueryPauseMax) {
  connections_.use_for(purpose_);
  last_number_ =
      connections_.take_query_answers(waiter_, std::bind_front(&Querier::on_answers, this));
  tasks_.add(follow_lines());
}

void Querier::ask(std::vector<Query> queries) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  for (Query& query : queries) {
    open_.emplace_hint(open_.end(), ++last_number_, Open{std::move(query), now});
    unsent_.insert(unsent_.end(), last_number_);
  }
  tell_waiting();
  send();
  watch_timeout();
}

Querier::Replicas Querier::able_replicas() const {
  return is_for_calls_ ? connections_.taking_calls() : connections_.answering();
}

std::chrono::nanoseconds Querier::unsent_age() const {
  std::chrono::nanoseconds age{0};
  for (const std::set<std::uint64_t>* numbers : {&unsent_, &pausing_})
    if (!numbers->empty())
      age = std::max(age, seams_.clock.now() - open_.at(*numbers->begin()).since);
  return age;
}

void Querier::tell_waiting() {
  connections_.set_waiting(
      waiter_, open_.empty() ? std::nullopt : std::optional(open_.begin()->second.since));
}

// A query has no effect, so it is sent again when its replica has disconnected or is silent (Q6).
Task<void> Querier::follow_lines() {
  while (true) {
    co_await connections_.when_changed();
    const Replicas replicas = able_replicas();
    for (auto next = open_.begin(); next != open_.end();) {
      const auto open = next++;
      const std::uint64_t connection = open->second.connection;
      if (connection == 0) continue;
      const auto asked =
          std::ranges::find(replicas, connection, &ReplicaConnections::Leading::connection);
      // Such a call stays when the leader appears, or it would run twice.
      const bool is_passed_on = is_for_calls_ && connections_.passes_calls(connection);
      if (!is_passed_on && asked == replicas.end())
        take_back(open, "the connection has ended, or is silent");
      else if (is_passed_on || asked->state.reign.value == 0)
        connections_.use_standbys(waiter_);
    }
    send();
  }
}

// Picks a replica that the query has not tried yet. For AtLeast, a standby that has applied the
// wanted transaction comes first, to take load off the leader. Otherwise the leader comes first,
// because it never waits for its state to catch up.
std::optional<std::size_t> Querier::choose(const Replicas& replicas, const Open& open) const {
  const auto* at_least = open.query.wanted ? std::get_if<AtLeast>(&*open.query.wanted) : nullptr;
  const auto rank = [at_least](const ReplicaConnections::Leading& replica) {
    const submit_wire::ReplicaState& state = replica.state;
    const bool spares_leader =
        at_least != nullptr && state.reign.value == 0 && state.applied >= at_least->txid;
    return std::tuple(spares_leader, state.reign);
  };
  std::optional<std::size_t> best;
  for (std::size_t step = 0; step < replicas.size(); ++step) {
    const std::size_t index = ((taste_ % replicas.size()) + step) % replicas.size();
    if (std::ranges::count(open.tried, replicas[index].connection) > 0) continue;
    if (!best || rank(replicas[index]) > rank(replicas[*best])) best = index;
  }
  return best;
}

void Querier::send() {
  if (unsent_.empty()) return;
  const Replicas replicas = able_replicas();
  if (replicas.empty()) {
    const Error why = connections_.why_none_serves(purpose_);
    while (why.code() != ErrorCode::kBusy && !unsent_.empty())
      finish(open_.find(*unsent_.begin()), fail(why));
    if (!connections_.is_journal_replaced()) return;
    for (const std::uint64_t number : std::set(unsent_))
      if (const auto open = open_.find(number); open->second.query.is_of_state)
        finish(open, fail(ErrorCode::kForeign, "the journal was restored: open a new client"));
    return;
  }
  std::vector<submit_wire::Queries> batches(replicas.size());
  std::vector<std::size_t> bytes(replicas.size());
  const auto flush = [&](std::size_t index) {
    if (!batches[index].all.empty())
      submit_wire::send(replicas[index].channel, std::exchange(batches[index], {}));
    bytes[index] = 0;
  };
  while (!unsent_.empty() &&
         open_.size() - unsent_.size() - pausing_.size() < replicas.front().call_window) {
    const std::uint64_t number = unsent_.extract(unsent_.begin()).value();
    Open& open = open_.at(number);
    const std::optional<std::size_t> index = choose(replicas, open);
    if (!index) {
      pause(number);
      continue;
    }
    if (open.query.is_of_state && !replicas[*index].reads_state) {
      open.tried.push_back(replicas[*index].connection);
      open.problem = replicas[*index].address + " is older than Varve 0.10.0, and shows no records";
      unsent_.insert(number);
      continue;
    }
    open.connection = replicas[*index].connection;
    open.sending = ++sends_;
    // choose() needs the standbys' heartbeats to learn how far they are.
    if (replicas[*index].state.reign.value == 0 ||
        (open.query.wanted && std::holds_alternative<AtLeast>(*open.query.wanted)))
      connections_.use_standbys(waiter_);
    using Kind = submit_wire::Queries::Kind;
    const Bytes question = as_bytes(open.query.question);
    if (open.query.is_of_state)
      batches[*index].all.push_back({number, open.query.wanted, question, Kind::kOfState});
    else
      batches[*index].all.push_back({number, open.query.wanted, question,
                                     is_for_calls_ ? Kind::kCall : Kind::kQuery, 0,
                                     open.query.caller, replicas[*index].note_for(question)});
    bytes[*index] += open.query.question.size() + open.query.caller.size();
    if (bytes[*index] >= submit_wire::kPieceBytes ||
        batches[*index].all.size() == submit_wire::kQueryWindow)
      flush(*index);
  }
  for (std::size_t index = 0; index < replicas.size(); ++index) flush(index);
}

bool Querier::has_searched_enough(Open& open) const {
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (!open.expired_at) open.expired_at = now;
  return now - *open.expired_at >=
         std::min<std::chrono::nanoseconds>(kCursorSearchTime, timeout_ / 2);
}

void Querier::pause(std::uint64_t number) {
  open_.at(number).tried.clear();
  pausing_.insert(number);
  // The earliest query of a pause decides, so a crowd of refusals costs one search.
  if (const Open& open = open_.at(number); !pause_runs_ || open.sending < earliest_paused_) {
    earliest_paused_ = open.sending;
    if (!has_overtaken(open)) connections_.try_other_replicas();
  }
  if (std::exchange(pause_runs_, true)) return;
  tasks_.add(seams_.clock.after(pauses_.next()).then([this] {
    pause_runs_ = false;
    unsent_.merge(pausing_);
    send();
  }));
}

// A replica that refuses a query before it answers an earlier one is busy with that earlier query.
// A new connection would run the earlier query a second time (Q18).
bool Querier::has_overtaken(const Open& refused) const {
  return std::ranges::any_of(open_, [&refused](const auto& one) {
    return one.second.connection != 0 && one.second.sending < refused.sending;
  });
}

void Querier::on_answers(submit_wire::QueryAnswers answers) {
  for (auto& [number, answer] : answers.all) {
    const auto open = open_.find(number);
    if (open == open_.end() || open->second.connection == 0) continue;  // not in flight now
    if (answer || is_the_querys_own_fault(open->second.query, answer.error().code()) ||
        (answer.error().code() == ErrorCode::kExpired && has_searched_enough(open->second)))
      finish(open, std::move(answer));
    else
      take_back(open, answer.error().text());
  }
  send();
}

void Querier::take_back(Opens::iterator open, std::string problem) {
  CHECK(open->second.connection != 0, open->first);
  if (open->second.query.is_of_client || outlasts_timeout(open->second))
    return finish(open, fail(ErrorCode::kBusy, problem));
  open->second.tried.push_back(std::exchange(open->second.connection, 0));
  open->second.problem = std::move(problem);
  unsent_.insert(open->first);
}

void Querier::finish(Opens::iterator open, Result<Answer> answer) {
  unsent_.erase(open->first);
  pausing_.erase(open->first);
  const QueryCompletion done = std::move(open->second.query.done);
  open_.erase(open);
  if (answer) pauses_.reset();
  tell_waiting();
  done(std::move(answer));
}

// A peer would repeat its call after an error, while the leader still runs that call (Q18). The
// leader's query_time_max, or the end of the connection, ends the wait.
bool Querier::outlasts_timeout(const Open& open) const {
  return open.connection != 0 && (open.query.is_of_client || open.query.is_of_peer) &&
         seams_.clock.now() >= open.since + timeout_;
}

void Querier::watch_timeout() {
  if (timer_runs_) return;
  const auto oldest = std::ranges::find_if_not(
      open_, [this](const auto& one) { return outlasts_timeout(one.second); });
  if (oldest == open_.end()) return;
  timer_runs_ = true;
  const std::chrono::nanoseconds until = oldest->second.since + timeout_;
  tasks_.add(seams_.clock.after(until - seams_.clock.now()).then([this] {
    timer_runs_ = false;
    fail_late_queries();
    send();
    watch_timeout();
  }));
}

void Querier::fail_late_queries() {
  auto next = open_.begin();
  while (next != open_.end() && seams_.clock.now() >= next->second.since + timeout_) {
    const auto late = next++;
    if (outlasts_timeout(late->second)) continue;
    finish(late,
           fail(ErrorCode::kBusy,
                fmt::format("no answer to a {} within {} ms: {}", is_for_calls_ ? "call" : "query",
                            timeout_ / std::chrono::milliseconds(1), what_is_wrong(late->second))));
  }
}

std::string Querier::what_is_wrong(const Open& open) const {
  if (!able_replicas().empty())
    return open.problem.empty() ? "it is slow, or waits behind slow ones" : open.problem;
  return connections_.what_is_wrong(purpose_);
}

void Querier::close() {
  while (!open_.empty())
    finish(open_.begin(), fail(ErrorCode::kClosed, "closed before there was an answer"));
}

}  // namespace varve
