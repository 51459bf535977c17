#include "library/client/watch_sender.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"

namespace varve {
namespace {

constexpr ReplicaConnections::Waiter kWatcher = ReplicaConnections::Waiter::kWatcher;
// After each replica was tried.
constexpr std::chrono::milliseconds kWatchPause{200};
// A replica that has not given a request back after this time has kept it.
constexpr std::chrono::seconds kWatchIsKept{5};

}  // namespace

WatchSender::WatchSender(Seams seams, ReplicaConnections& connections,
                         std::chrono::nanoseconds patience)
    : seams_(seams),
      connections_(connections),
      timeout_(patience),
      last_number_(connections.take_query_answers(
          kWatcher, std::bind_front(&WatchSender::on_answers, this))) {
  connections_.use_for(ReplicaConnections::Purpose::kQuery);
  tasks_.add(follow_lines());
}

std::uint64_t WatchSender::add(ChangeWait wait) {
  if (const auto open = open_.find(wait.follows); open != open_.end()) {
    open->second.wait = std::move(wait);
    open->second.since = open->second.sent_at = seams_.clock.now();
    open->second.tried.clear();
    open->second.problem.reset();
    return open->first;
  }
  open_.emplace_hint(open_.end(), ++last_number_, Open{std::move(wait), seams_.clock.now()});
  unsent_.insert(unsent_.end(), last_number_);
  send_soon();
  return last_number_;
}

void WatchSender::remove(std::uint64_t number) {
  const auto open = open_.extract(number);
  if (open.empty()) return;
  unsent_.erase(number);
  pausing_.erase(number);
  cancel(open.mapped());
  send_soon();
}

// A silent replica must hear of it too, because it keeps the request as long as the connection.
void WatchSender::cancel(const Open& open) {
  if (sent_.erase(open.sent_as) > 0) cancelled_[open.connection].push_back(open.sent_as);
}

void WatchSender::send_cancellations() {
  for (const auto& [connection, numbers] : std::exchange(cancelled_, {})) {
    StreamChannel* const channel = connections_.channel_of(connection);
    if (channel == nullptr) continue;
    submit_wire::Queries batch;
    for (const std::uint64_t number : numbers) {
      batch.all.push_back({.number = number, .kind = submit_wire::Queries::Kind::kUnwatch});
      if (batch.all.size() == submit_wire::kQueryWindow || number == numbers.back())
        submit_wire::send(*channel, std::exchange(batch, {}));
    }
  }
}

Task<void> WatchSender::follow_lines() {
  while (true) {
    co_await connections_.when_changed();
    const Replicas replicas = connections_.answering();
    for (const auto& [number, open] : open_) {
      if (open.connection == 0) continue;
      const auto at =
          std::ranges::find(replicas, open.connection, &ReplicaConnections::Leading::connection);
      if (at == replicas.end())
        take_back(number, Error(ErrorCode::kBusy, "the connection has ended, or is silent"));
      else if (at->state.reign.value == 0)
        connections_.use_standbys(kWatcher);
    }
    unsent_.merge(pausing_);
    send();
  }
}

void WatchSender::send_soon() {
  if (!std::exchange(will_send_, true)) tasks_.add(kj::evalLater([this] { send(); }));
}

void WatchSender::send() {
  will_send_ = false;
  send_cancellations();
  const std::chrono::nanoseconds now = seams_.clock.now();
  const Replicas replicas = connections_.answering();
  std::vector<submit_wire::Queries> batches(replicas.size());
  std::size_t bytes = 0;
  const auto flush = [&] {
    for (std::size_t i = 0; i < replicas.size(); ++i)
      if (!batches[i].all.empty())
        submit_wire::send(replicas[i].channel, std::exchange(batches[i], {}));
    bytes = 0;
  };
  std::vector<std::uint64_t> homeless;
  for (const std::uint64_t number : std::exchange(unsent_, {})) {
    Open& open = open_.at(number);
    CHECK(!sent_.contains(open.sent_as), number);
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < replicas.size(); ++i)
      if (std::ranges::count(open.tried, replicas[i].connection) == 0 &&
          (!best || replicas[i].state.reign > replicas[*best].state.reign))
        best = i;
    if (!best) {
      homeless.push_back(number);
      continue;
    }
    open.connection = replicas[*best].connection;
    open.sent_at = now;
    if (replicas[*best].state.reign.value == 0) connections_.use_standbys(kWatcher);
    // After a failure the leader may be that of a restored journal, which lacks the wanted txid.
    const bool asks_again = open.problem && replicas[*best].state.reign.value != 0;
    const bool repeats = open.wait.question.size() <= submit_wire::kRepeatedBytesMax;
    open.answers_left = repeats ? submit_wire::kAnswersOfRepeatingWatch : 1;
    sent_.emplace_hint(sent_.end(), open.sent_as = ++last_number_, number);
    using Kind = submit_wire::Queries::Kind;
    batches[*best].all.push_back({open.sent_as, asks_again ? Latest() : open.wait.wanted,
                                  as_bytes(open.wait.question),
                                  repeats ? Kind::kRepeatingWatch : Kind::kWatch, open.wait.tag});
    batches[*best].all.back().residue = replicas[*best].note_for(as_bytes(open.wait.question));
    bytes += open.wait.question.size();
    if (bytes >= submit_wire::kPieceBytes || batches[*best].all.size() == submit_wire::kQueryWindow)
      flush();
  }
  flush();
  for (const std::uint64_t number : homeless) pause(number);
  // A request that a replica keeps is not late, however long it waits.
  const std::chrono::nanoseconds since =
      pausing_.empty() ? std::chrono::nanoseconds::max() : open_.at(*pausing_.begin()).since;
  connections_.set_waiting(kWatcher, open_.empty() ? std::nullopt : std::optional(since));
}

void WatchSender::pause(std::uint64_t number) {
  Open& open = open_.at(number);
  if (const std::optional<Error> why = why_to_give_up(open)) return finish(number, *why);
  open.tried.clear();
  pausing_.insert(number);
  if (std::exchange(pause_runs_, true)) return;
  connections_.try_other_replicas();
  tasks_.add(seams_.clock.after(kWatchPause).then([this] {
    pause_runs_ = false;
    unsent_.merge(pausing_);
    send();
  }));
}

std::optional<Error> WatchSender::why_to_give_up(const Open& open) const {
  constexpr auto kPurpose = ReplicaConnections::Purpose::kQuery;
  // The client keeps to its journal (U8), so no replica will ever answer.
  if (connections_.answering().empty() && connections_.is_journal_replaced())
    return Error(ErrorCode::kRefused,
                 "the replicas have another journal now, as after a restore: open a new client");
  if (open.problem && open.problem->code() == ErrorCode::kNoSpace) return open.problem;
  if (Error why = connections_.why_none_serves(kPurpose); why.code() == ErrorCode::kPermission)
    return why;
  if (seams_.clock.now() < open.since + timeout_) return std::nullopt;
  if (connections_.answering().empty())
    return Error(ErrorCode::kBusy, connections_.what_is_wrong(kPurpose));
  return Error(ErrorCode::kBusy,
               open.problem ? open.problem->text() : "no replica has kept the watch");
}

void WatchSender::on_answers(submit_wire::QueryAnswers answers) {
  for (auto& [sent_as, answer] : answers.all) {
    const auto sent = sent_.find(sent_as);
    if (sent == sent_.end()) continue;
    const std::uint64_t number = sent->second;
    Open& open = open_.at(number);
    open.answers_left =
        submit_wire::answers_left_after(open.answers_left, answer ? &*answer : nullptr);
    if (open.answers_left == 0) sent_.erase(sent);
    if (answer) {
      open.newest = *std::move(answer);
      // That event comes when the loop has read all that the connection has.
      if (answered_.empty())
        tasks_.add(kj::evalLast([this] {
          for (const std::uint64_t one : std::exchange(answered_, {})) pass_newest(one);
        }));
      answered_.push_back(number);
    } else if (answer.error().code() == ErrorCode::kRefused ||
               answer.error().code() == ErrorCode::kTooLarge) {
      finish(number, answer.error());
    } else {
      take_back(number, answer.error());
    }
  }
}

void WatchSender::pass_newest(std::uint64_t number) {
  auto open = open_.find(number);
  if (open == open_.end() || !open->second.newest) return;
  const auto answer = share_for_watches(*std::exchange(open->second.newest, std::nullopt));
  if ((*answer)->tag != open->second.wait.tag)  // a later change may have undone the first one
    std::exchange(open->second.wait.done, nullptr)(answer);
  open = open_.find(number);
  if (open == open_.end()) return;
  if (!open->second.wait.done) return remove(number);  // the watch has not asked again
  if (open->second.answers_left > 0) return;
  open->second.connection = 0;
  unsent_.insert(number);
  send_soon();
}

void WatchSender::take_back(std::uint64_t number, Error why) {
  Open& open = open_.at(number);
  if (seams_.clock.now() > open.sent_at + kWatchIsKept) {
    open.since = seams_.clock.now();
    open.tried.clear();
  }
  cancel(open);
  open.tried.push_back(std::exchange(open.connection, 0));
  open.problem = std::move(why);
  open.newest.reset();  // the next replica may give an older answer
  unsent_.insert(number);
  send_soon();
}

void WatchSender::finish(std::uint64_t number, const Error& why) {
  const SharedCompletion done = std::move(open_.at(number).wait.done);
  remove(number);
  done(fail(why));
}

}  // namespace varve
