#include "library/client/replica_connections.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "base/backoff.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/dial_limiter.h"
#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "journal/lease_times.h"
#include "journal/quorum/reader/journal_choice.h"
#include "journal/wire/oldest_peer.h"

namespace varve {
namespace {

// A replica sends a heartbeat each second. When a replica has been silent for
// - kHeartbeatIsLate, the client no longer relies on its directory;
// - kSilenceMaxForQueries, the queries go to another replica (Q6);
// - kReplicaSilenceMax, or a longer election timeout, the connection is replaced (U12).
constexpr std::chrono::milliseconds kHeartbeatIsLate{1500};
constexpr std::chrono::milliseconds kSilenceMaxForQueries{2500};
constexpr std::chrono::seconds kReplicaSilenceMax{5};
constexpr std::chrono::milliseconds kSilenceStep{500};
constexpr std::chrono::seconds kClientHeartbeatInterval{4};
static_assert(2 * kClientHeartbeatInterval < submit_wire::kHeartbeatsFor);
// A new client waits this long for a silent replica before it trusts a minority of those it names.
constexpr std::chrono::seconds kFirstAnswerIsLate{1};

constexpr unsigned kWaiterShift = 56;  // the highest byte of a query's number names its waiter

// The backoff before a reconnect. An attempt at a closed port costs the replica nothing, so the
// client retries such a port more often.
constexpr std::chrono::nanoseconds kRedialMin = std::chrono::milliseconds(5);
constexpr std::chrono::nanoseconds kRedialMaxAtClosedPort = std::chrono::milliseconds(500);
constexpr std::chrono::nanoseconds kRedialMax = std::chrono::seconds(2);

ReplicaConnections::Purpose other_than(ReplicaConnections::Purpose purpose) {
  using enum ReplicaConnections::Purpose;
  return purpose == kSubmit ? kQuery : kSubmit;
}

}  // namespace

ReplicaListing listing_of(const std::vector<wire::ReplicaInfo>& replicas) {
  ReplicaListing listing;
  for (const wire::ReplicaInfo& replica : replicas)
    if (parse_host_port(replica.address))
      listing.push_back({replica.id, replica.role == wire::ReplicaRole::kActive, replica.address});
  return listing;
}

// --- Which lines there are ---

ReplicaConnections::Line& ReplicaConnections::line_to(const std::string& address, Connect connect) {
  CHECK(first_purpose_.has_value(), address);
  const auto known = std::ranges::find(lines_, address, &Line::address);
  if (known != lines_.end()) return *known;
  if (!connect) connect = [this, address] { return seams_.network.connect(address); };
  Line& line = lines_.emplace_back();
  line.address = address;
  line.connect = std::move(connect);
  line.purpose = *first_purpose_;
  line.tasks.add(keep(line));
  return line;
}

void ReplicaConnections::add(const std::string& address, Connect connect) {
  Line& line = line_to(address, std::move(connect));
  line.given = true;
  if (!journal_.is_nil()) return;
  line.tasks.add(seams_.clock.after(kFirstAnswerIsLate).then([this, &line] {
    line.is_late = true;
    choose_among_given();
  }));
}

void ReplicaConnections::add_self(Connect connect) {
  is_replica_ = true;
  Line& line = line_to("this replica", std::move(connect));
  line.given = line.is_self = true;
}

void ReplicaConnections::set_listed(const std::vector<wire::ReplicaInfo>& replicas) {
  listed_by_journal_ = listing_of(replicas);
  relist();
}

// Rebuilds the set of lines from the journal's list and all directories together, because a replica
// that is partitioned may know only some of the others.
void ReplicaConnections::relist() {
  ReplicaListing replicas = listed_by_journal_;
  Uuid self;
  for (const Line& line : lines_) {
    if (!line.directory || !is_of_journal(line)) continue;
    if (line.is_self) self = line.state->replica;
    replicas.insert(replicas.end(), line.directory->replicas.begin(),
                    line.directory->replicas.end());
  }
  for (const auto& replica : replicas)
    if (replica.id != self || self.is_nil()) line_to(replica.address);
  for (Line& line : lines_) {
    std::vector<Uuid> listed;
    bool active = false;
    for (const auto& replica : replicas) {
      if (replica.address != line.address) continue;
      if (std::ranges::count(listed, replica.id) == 0) listed.push_back(replica.id);
      active = active || replica.leads;
    }
    if (std::exchange(line.is_listed_as_active, active) != active && line.problem) changed_.raise();
    if (std::exchange(line.listed, listed) == listed) continue;
    line.try_again.raise();
  }
  const auto is_gone = [](const Line& line) {
    return !line.given && line.listed.empty() && line.problem;
  };
  if (lines_.remove_if(is_gone) > 0) changed_.raise();
}

// --- Which journal is meant (U8) ---

void ReplicaConnections::keep_to(Uuid journal) {
  if (!journal_.is_nil() || journal.is_nil()) return;
  journal_ = journal;
  // The directories that came before were not trusted. Taking one may add and remove lines.
  std::vector<std::uint64_t> connections;
  for (const Line& line : lines_)
    if (line.directory && is_of_journal(line)) connections.push_back(line.connection);
  for (const std::uint64_t connection : connections) {
    Line& line = *std::ranges::find(lines_, connection, &Line::connection);
    hear(line, *line.directory);
  }
  changed_.raise();
}

void ReplicaConnections::set_awaits_nodes(bool awaits) {
  awaits_nodes_ = awaits;
  choose_among_given();
}

// A replica's directory is no evidence here, because a user may name a replica by any alias.
void ReplicaConnections::choose_among_given() {
  if (!journal_.is_nil() || awaits_nodes_) return;
  std::vector<JournalVote> votes;
  for (const Line& line : lines_) {
    if (!line.given) continue;
    if (line.last_answer)
      votes.push_back({line.address, false, line.last_answer->journal, line.last_answer->replica});
    else
      votes.push_back({line.address, !line.problem && !line.is_late});
  }
  const Result<JournalChoice> choice = choose_journal(votes);
  ambiguity_ = choice ? std::nullopt : std::optional(choice.error());
  if (choice) keep_to(choice->namespace_id);
}

// --- What the replicas report ---

void ReplicaConnections::set_waiting(Waiter waiter, std::optional<std::chrono::nanoseconds> since) {
  waits_since_.at(static_cast<std::size_t>(waiter)) = since;
  if (since)
    waiting_.raise();
  else
    uses_standbys_.reset(static_cast<std::size_t>(waiter));
}

void ReplicaConnections::use_standbys(Waiter waiter) {
  if (uses_standbys_.none()) standbys_used_.raise();
  uses_standbys_.set(static_cast<std::size_t>(waiter));
}

std::optional<std::chrono::nanoseconds> ReplicaConnections::waits_since() const {
  std::optional<std::chrono::nanoseconds> oldest;
  for (const auto& since : waits_since_)
    if (since && (!oldest || *since < *oldest)) oldest = since;
  return oldest;
}

std::optional<ReplicaConnections::Leading> ReplicaConnections::leader() {
  Line* best = nullptr;
  for (Line& line : lines_) {
    if (!is_of_journal(line) || !line.is_for(Purpose::kSubmit)) continue;
    if (line.state->reign > (best == nullptr ? Epoch{0} : best->state->reign)) best = &line;
  }
  if (best == nullptr) return std::nullopt;
  Leading leading = best->as_leading();
  if (is_replica_) leading.call_window = submit_wire::kReplicaCallWindow;
  return leading;
}

bool ReplicaConnections::can_submit_to(Uuid replica) const {
  return std::ranges::any_of(lines_, [&](const Line& line) {
    return is_of_journal(line) && line.state->replica == replica && line.is_for(Purpose::kSubmit);
  });
}

bool ReplicaConnections::passes_calls(std::uint64_t connection) const {
  const auto line = std::ranges::find(lines_, connection, &Line::connection);
  return !is_replica_ && line != lines_.end() && is_of_journal(*line) &&
         line->is_for(Purpose::kSubmit) && line->directory && line->directory->passes_calls &&
         line->state->reign.value == 0 && line->silent_for < kSilenceMaxForQueries;
}

std::vector<ReplicaConnections::Leading> ReplicaConnections::taking_calls() {
  const std::optional<Leading> leading = leader();
  std::vector<Leading> all;
  if (!leading || std::ranges::find(lines_, leading->connection, &Line::connection)->silent_for >=
                      kSilenceMaxForQueries)
    for (Line& line : lines_)
      if (passes_calls(line.connection)) all.push_back(line.as_leading());
  if (all.empty() && leading) all.push_back(*leading);
  return all;
}

std::vector<ReplicaConnections::Leading> ReplicaConnections::answering() {
  std::vector<Leading> all;
  for (Line& line : lines_)
    if (is_of_journal(line) && line.is_for(Purpose::kQuery) &&
        line.silent_for < kSilenceMaxForQueries)
      all.push_back(line.as_leading());
  return all;
}

StreamChannel* ReplicaConnections::channel_of(std::uint64_t connection) {
  const auto line = std::ranges::find(lines_, connection, &Line::connection);
  return line == lines_.end() ? nullptr : line->channel.get();
}

ReplicaConnections::Knowledge ReplicaConnections::knowledge() const {
  Knowledge known;
  for (const Line& line : lines_) {
    if (!line.state && !line.problem) known.awaits_first_answer = true;
    if (!line.directory || !is_of_journal(line)) continue;
    // A replica without elections has no list. Neither has one that reaches no node.
    if (line.directory->replicas.empty()) continue;
    known.has_directory = true;
    if (line.silent_for >= kHeartbeatIsLate) continue;
    known.hears_directory = true;
    if (line.state->reign.value > 0) known.hears_leader = true;
  }
  return known;
}

std::vector<std::string> ReplicaConnections::nodes() const {
  std::vector<std::string> nodes;
  for (const Line& line : lines_) {
    if (!line.directory || !is_of_journal(line)) continue;
    for (const std::string& node : line.directory->nodes)
      if (std::ranges::count(nodes, node) == 0) nodes.push_back(node);
  }
  return nodes;
}

std::chrono::nanoseconds ReplicaConnections::election_timeout() const {
  return patience_under(election_timeout_);
}

bool ReplicaConnections::is_journal_replaced() const {
  if (nodes_are_foreign_) return true;
  const auto is_foreign = [this](const Line& line) { return line.state && !is_of_journal(line); };
  return !journal_.is_nil() && 2 * std::ranges::count_if(lines_, is_foreign) > std::ssize(lines_);
}

void ReplicaConnections::set_refusal(Error why) {
  refusal_ = std::move(why);
  refused_until_ = seams_.clock.now() + std::chrono::seconds(1);
  changed_.raise();
}

Error ReplicaConnections::why_none_serves(Purpose purpose) const {
  if (lines_.empty() && refusal_ && seams_.clock.now() < refused_until_) return *refusal_;
  if (lines_.empty())
    return {ErrorCode::kBusy, "no replica with a port for clients (replica.listen) was found"};
  std::string text = purpose == Purpose::kSubmit ? "no leader is reached" : "no replica answers";
  if (journal_.is_nil() && ambiguity_) return ambiguity_->with_code(ErrorCode::kBusy).within(text);
  std::string reasons;
  bool denied = false;
  bool has_hope = false;
  for (const Line& line : lines_) {
    const std::optional<Error>& problem = line.problem_for(purpose);
    const bool denies = problem && problem->code() == ErrorCode::kPermission;
    if (purpose == Purpose::kSubmit && line.is_listed_as_active && problem) {
      // If the leader refuses this submitter, it does not help that a standby would accept it.
      if (denies) return *problem;
      text = fmt::format("the journal names {} as the leader, and it is not reached", line.address);
    }
    const char* what = "has not answered yet";
    if (line.state) what = is_of_journal(line) ? "is a standby" : "belongs to another journal";
    if (line.state && journal_.is_nil()) what = "is not known to belong to the journal yet";
    if (line.silent_for >= kSilenceMaxForQueries) what = "is silent";
    reasons += "; " + (problem ? problem->text() : line.address + " " + what);
    denied = denied || denies;
    has_hope = has_hope || !problem;
  }
  if (denied && !has_hope) return {ErrorCode::kPermission, reasons.substr(2)};
  return {ErrorCode::kBusy, text + reasons};
}

std::string ReplicaConnections::what_is_wrong(Purpose purpose) const {
  const std::string more = explain ? explain() : "";
  // Without a list of the replicas, only the search knows the cause.
  if (lines_.empty() && !more.empty()) return "no replica was found: " + more;
  return why_none_serves(purpose).text() + (more.empty() ? "" : "; ") + more;
}

// --- One line ---

// The address is not known to belong to the one replica that has answered there.
bool ReplicaConnections::may_be_balancer(const Line& line) const {
  if (!line.state || line.is_self) return false;
  if (!line.directory || line.directory->replicas.empty()) return lines_.size() == 1;
  return line.listed.size() > 1 || (line.given && line.listed.empty());
}

// A live replica of the journal claims this address, and a process that belongs elsewhere has
// answered. Only a new connection follows the changed name (R162).
bool ReplicaConnections::is_astray(const Line& line) const {
  if (!line.state || line.is_self || line.listed.empty()) return false;
  const auto lists_it = [&line](const Line& one) {
    // No list gives the own replica a line, because the line in memory leads there.
    if (one.is_self) return one.state && one.state->replica == line.state->replica;
    return std::ranges::count(one.listed, line.state->replica) > 0;
  };
  if (lists_it(line) || !knowledge().has_directory) return false;
  return !is_of_journal(line) || std::ranges::any_of(lines_, lists_it);
}

// Behind a balancer, only a new connection leads to another replica (U17).
bool ReplicaConnections::needs_another_replica(const Line& line) {
  if (!may_be_balancer(line)) return false;
  const bool needs_leader = waits_since_[static_cast<std::size_t>(Waiter::kSubmitter)] ||
                            (waits_since(Waiter::kCaller) && !passes_calls(line.connection)) ||
                            waits_since(Waiter::kLeaderSeeker) || waits_since(Waiter::kReadiness);
  return !leader() && (line.wants_another || (needs_leader && line.is_for(Purpose::kSubmit)));
}

void ReplicaConnections::try_other_replicas() {
  for (Line& line : lines_) line.wants_another = line.state && line.is_for(Purpose::kQuery);
}

Task<void> ReplicaConnections::keep(Line& line) {
  Backoff pauses(seams_.random, kRedialMin, kRedialMax);
  while (true) {
    const std::chrono::nanoseconds began = seams_.clock.now();
    const Error ended = co_await connect_with_either_greeting(line);
    if (line.state && seams_.clock.now() - began > kRedialMax) pauses.reset();
    std::chrono::nanoseconds pause = pauses.next();
    if (line.channel.get() == nullptr && ended.code() == ErrorCode::kClosed)
      pause = std::min(pause, kRedialMaxAtClosedPort);
    // The next attempt may well reach a leader that is known to exist.
    if (ended.code() == ErrorCode::kNotActive &&
        std::ranges::any_of(lines_, &Line::is_listed_as_active))
      pause = kRedialMin;
    line.problem = ended;
    line.wants_another = false;
    line.last_answer = std::exchange(line.state, std::nullopt);
    line.directory.reset();
    line.silent_for = std::chrono::nanoseconds(0);
    line.channel = nullptr;
    if (line.given) choose_among_given();  // which could remove any other line, and so this task
    changed_.raise();
    co_await line.try_again.wait().exclusiveJoin(seams_.clock.after(pause));
    // An idle client needs only one connection, so it does not reconnect while another replica
    // provides a directory (U14). A line that was refused with kPermission reconnects anyway:
    // requests fail at once with that error, so it must not be stale.
    while (ended.code() != ErrorCode::kPermission && !waits_since() && knowledge().has_directory)
      co_await waiting_.wait().exclusiveJoin(changed_.wait());
  }
}

// Resolves when the connection has ended. A replica that refuses one purpose may permit the other
// purpose, and the user may need that one at any moment (U16).
Task<Error> ReplicaConnections::connect_with_either_greeting(Line& line) {
  std::array<std::optional<Error>, 2> denials;
  while (true) {
    const Error ended = (co_await converse(line)).error();
    const bool is_denied = !line.state && ended.code() == ErrorCode::kPermission;
    if (is_denied) {
      denials.at(static_cast<std::size_t>(line.purpose)) = ended;
      line.purpose = other_than(line.purpose);
    }
    if (is_denied && !denials.at(static_cast<std::size_t>(line.purpose))) continue;
    line.denials = is_denied ? denials : decltype(denials)();
    co_return ended;
  }
}

Task<Result<void>> ReplicaConnections::converse(Line& line) {
  using Connected = Result<kj::Own<kj::AsyncIoStream>>;
  const std::string doing = "connecting to " + line.address;
  DialLimiter::Turn turn;
  if (DialLimiter* turns = seams_.network.dial_limiter())
    turn = co_await turns->take(seams_, line.address);
  kj::Promise<Connected> connecting =
      kj::evalNow(line.connect)
          .then([](kj::Own<kj::AsyncIoStream> stream) -> Connected { return kj::mv(stream); },
                [&doing](kj::Exception&& cause) -> Connected {
                  return fail(ErrorCode::kClosed, failure_while(doing, cause));
                });
  const std::chrono::nanoseconds timeout = patience_under(election_timeout_, kReplicaSilenceMax);
  CO_ASSIGN_OR_RETURN(kj::Own<kj::AsyncIoStream> stream,
                      co_await within(seams_.clock, timeout, kj::mv(connecting), doing));
  turn = nullptr;
  line.channel = kj::heap<StreamChannel>(kj::mv(stream), line.address, submit_wire::kToSubmitter);
  line.connection = ++connections_;
  if (line.purpose == Purpose::kSubmit)
    submit_wire::greet(*line.channel, submit_wire::Hello{submitter_}, is_replica_);
  else
    submit_wire::greet(*line.channel, submit_wire::QueryHello{});
  kj::Promise<Result<void>> hearing = hear_all(line);
  const Result<void> ended = co_await hearing.exclusiveJoin(wait_for_silence(line));
  // A client that has been answered before needs no advice: this replica has probably ended.
  if (line.state || knowledge().has_directory || ended.error().code() != ErrorCode::kClosed)
    co_return ended;
  co_return fail(ErrorCode::kClosed,
                 ended.error().text() +
                     " before it answered: it may want a certificate or another one, have too "
                     "many connections, or not listen for submissions");
}

Task<Result<void>> ReplicaConnections::hear_all(Line& line) {
  while (true) {
    CO_ASSIGN_OR_RETURN(const StreamMessage received, co_await line.channel->receive());
    Result<submit_wire::Message> message = submit_wire::decode_with_head(received);
    if (!message) co_return fail(message.error().within("from " + line.address));
    auto* answers = std::get_if<submit_wire::Answers>(&*message);
    auto* query_answers = std::get_if<submit_wire::QueryAnswers>(&*message);
    if (answers != nullptr && on_answers) {
      answers->is_full = received.head.says_full();
      on_answers(std::move(*answers));
    } else if (query_answers != nullptr) {
      hear(std::move(*query_answers));
    } else if (const auto* state = std::get_if<submit_wire::ReplicaState>(&*message)) {
      if (!line.directory) co_return fail(peer_is_too_old(line.address));
      hear(line, *state);
    } else if (auto* directory = std::get_if<submit_wire::Directory>(&*message)) {
      hear(line, std::move(*directory));
    } else if (const auto* refusal = std::get_if<submit_wire::Refusal>(&*message)) {
      co_return fail(refusal->why.within(line.address));
    } else {
      co_return fail(ErrorCode::kDamaged, line.address + " has sent a message out of place");
    }
  }
}

std::uint64_t ReplicaConnections::take_query_answers(
    Waiter waiter, std::function<void(submit_wire::QueryAnswers)> take) {
  query_answers_.at(static_cast<std::size_t>(waiter)) = std::move(take);
  return static_cast<std::uint64_t>(waiter) << kWaiterShift;
}

void ReplicaConnections::hear(submit_wire::QueryAnswers answers) {
  const auto waiter_of = [](const auto& one) { return one.number >> kWaiterShift; };
  while (!answers.all.empty()) {
    // Most messages are for one waiter, and need no copy.
    const std::uint64_t waiter = waiter_of(answers.all.front());
    const auto is_for_waiter = [&](const auto& one) { return waiter_of(one) == waiter; };
    submit_wire::QueryAnswers rest;
    for (auto& one : answers.all)
      if (!is_for_waiter(one)) rest.all.push_back(std::move(one));
    std::erase_if(answers.all, std::not_fn(is_for_waiter));
    if (waiter < kWaiters && query_answers_[waiter]) query_answers_[waiter](std::move(answers));
    answers = std::move(rest);
  }
}

void ReplicaConnections::hear(Line& line, const submit_wire::ReplicaState& state) {
  const bool is_first = !line.state;
  if (is_first || line.state->reign != state.reign) changed_.raise();
  line.state = state;
  line.problem.reset();
  if (!is_first) return;
  line.last_answer = state;
  CHECK(line.directory.has_value(), line.address);
  line.denials = {};
  if (const Purpose other = other_than(line.purpose); !line.directory->serves_both)
    line.denial(other) =
        submit_wire::lack_of_permission(other == Purpose::kQuery).within(line.address);
  else if (other == Purpose::kSubmit)
    submit_wire::send(*line.channel, submit_wire::Hello{submitter_});
  choose_among_given();
  hear(line, *line.directory);
}

// The first directory arrives before the ReplicaState that names the replica's journal. It is only
// stored here, and this function is called again after that ReplicaState.
void ReplicaConnections::hear(Line& line, submit_wire::Directory directory) {
  line.directory = std::move(directory);
  if (!is_of_journal(line) || line.directory->replicas.empty()) return;
  election_timeout_ = std::chrono::milliseconds(line.directory->election_timeout_ms);
  listed_by_journal_.clear();
  relist();
  changed_.raise();
}

// While the leader is heard, a standby that owes nothing costs no timer and no heartbeat. If the
// list names another process at its address, the connection may be dead.
bool ReplicaConnections::needs_watching(const Line& line) const {
  return !is_of_journal(line) || line.state->reign.value > 0 || uses_standbys_.any() ||
         std::ranges::count(line.listed, line.state->replica) == 0 || !knowledge().hears_leader;
}

// Resolves with an error when the replica has been silent for too long. Silence is counted in timer
// steps, so that a pause of this process is not blamed on the replica.
Task<Result<void>> ReplicaConnections::wait_for_silence(Line& line) {
  std::chrono::nanoseconds asked_at = seams_.clock.now();
  while (line.silent_for < patience_under(election_timeout_, kReplicaSilenceMax)) {
    if (line.directory && seams_.clock.now() >= asked_at + kClientHeartbeatInterval) {
      submit_wire::send(*line.channel, submit_wire::Heartbeat{});
      asked_at = seams_.clock.now();
    }
    const std::uint64_t received = line.channel->bytes_received();
    co_await seams_.clock.after(kSilenceStep);
    if (needs_another_replica(line))
      co_return fail(ErrorCode::kNotActive, line.address + " has led to a standby");
    if (is_astray(line))
      co_return fail(ErrorCode::kIo, line.address + " has led to another replica");
    const bool has_heard = line.channel->bytes_received() != received;
    const bool took_queries = line.silent_for < kSilenceMaxForQueries;
    const bool was_on_time = line.silent_for < kHeartbeatIsLate;
    line.silent_for = has_heard ? std::chrono::nanoseconds(0) : line.silent_for + kSilenceStep;
    if (took_queries != (line.silent_for < kSilenceMaxForQueries) ||
        was_on_time != (line.silent_for < kHeartbeatIsLate))
      changed_.raise();
    while (has_heard && line.directory) {
      if (!needs_watching(line))
        co_await changed_.wait().exclusiveJoin(standbys_used_.wait());
      else if (!waits_since())
        co_await waiting_.wait();
      else
        break;
    }
  }
  co_return fail(ErrorCode::kIo,
                 fmt::format("{} has been silent for {} s", line.address,
                             std::chrono::duration<double>(line.silent_for).count()));
}

}  // namespace varve
