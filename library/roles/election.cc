#include "library/roles/election.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "base/tick.h"
#include "editlog/format/log_level.h"
#include "journal/quorum/election/voter_probes.h"
#include "varve/version.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr nanoseconds kLookInterval = milliseconds(100);
// Between the replicas that could lead: the first one has mostly a promise by then.
constexpr nanoseconds kTurn = milliseconds(10);
// One that probably cannot commit leaves the others this much more time.
constexpr nanoseconds kBeforeTheLast = milliseconds(250);
// One whose probes reach no majority leaves them the time that their promises may take (R80). It
// could get promises itself, and would fence a candidate that waits for a slow disk.
constexpr nanoseconds kBeforeTheCutOff = std::chrono::seconds(5);
// The pause after an attempt that failed. It doubles with each one.
constexpr nanoseconds kRetryMin = milliseconds(100);
constexpr nanoseconds kRetryMax = std::chrono::seconds(2);
// A reign was given up for one replica: the others wait.
constexpr nanoseconds kForTheSuccessor = milliseconds(500);
// Replicas that start at the same time see each other by then.
constexpr nanoseconds kUntilTheTableIsFull = milliseconds(150);
constexpr nanoseconds kTransferPatience = std::chrono::seconds(2);
constexpr nanoseconds kNewsAgeMax = std::chrono::seconds(4);
// With a short lease, a standby is still not taken for stalled sooner (protocol R90).
constexpr nanoseconds kStallMin = std::chrono::seconds(1);
// A replica that is further behind than the others does not stand while one of them can.
constexpr std::uint64_t kFarBehind = 10'000;
// A difference of this many clients does not count, because their handshakes take little time.
constexpr std::uint64_t kFewClients = 16;

constexpr nanoseconds kPenaltyMin = std::chrono::seconds(1);
constexpr nanoseconds kPenaltyMax = std::chrono::minutes(5);
constexpr nanoseconds kGoodReign = std::chrono::minutes(10);

// Certificates that were made together end together. A transfer then could leave no leader.
constexpr std::uint64_t kHeirOutlivesUs = 60'000'000;
// After a hand-over that has changed nothing, and after one that has cost a reign.
constexpr nanoseconds kHandOverRetry = std::chrono::seconds(5);
constexpr nanoseconds kHandOverPause = std::chrono::minutes(5);

// Whether a reign ended for no fault of the replica that had it.
bool is_no_fault(ErrorCode code) {
  return code == ErrorCode::kFenced || code == ErrorCode::kNotActive || code == ErrorCode::kClosed;
}

// The cause may be the network or the journal, and may be gone at any moment.
bool is_failed_commit(ErrorCode code) {
  return code == ErrorCode::kIo || code == ErrorCode::kOutcomeUnknown;
}

bool has_far_more_clients(const wire::ReplicaInfo& one, const wire::ReplicaInfo& other) {
  const std::uint64_t fewer = other.readiness.clients;
  return one.readiness.clients > fewer + fewer / 16 + kFewClients;
}

// The standbys that have far fewer clients than another one of their priority, as after a restart.
std::set<Uuid> short_of_clients(std::vector<wire::ReplicaInfo> table) {
  std::erase_if(table, [](const auto& one) { return one.role != wire::ReplicaRole::kStandby; });
  std::set<Uuid> found;
  for (const wire::ReplicaInfo& one : table)
    for (const wire::ReplicaInfo& other : table)
      if (other.priority == one.priority && has_far_more_clients(other, one)) found.insert(one.id);
  return found;
}

}  // namespace

Election::Election(Seams seams, ReplicaCore& core, ElectionOptions options)
    : seams_(seams),
      core_(core),
      options_(std::move(options)),
      id_(seams.random.uuid()),
      since_wall_us_(seams.clock.wall_us()),
      retry_(kRetryMin) {}

void Election::begin(const OpenedJournal& journal) {
  links_ = journal.meet(*this);
  core_.meet_at(*links_, id_);
  retry_at_ = seams_.clock.now() + kUntilTheTableIsFull + links_->round_trip();
  if (!core_.is_engine()) tasks_.add(run());
}

void Election::begin_reports(const OpenedJournal& journal) {
  CHECK(links_.get() == nullptr, options_.name);
  if (!options_.report) return;
  reports_ = options_.report(*journal.journal, *this);
  if (!core_.is_engine()) tasks_.add(pass_reports_on());
}

// A standby may need an image, also where the program elects (R171).
Task<void> Election::pass_reports_on() {
  while (true) {
    co_await reports_->when_changed();
    if (core_.reign()) core_.hear_as_leader(reports_->replicas());
  }
}

kj::Promise<void> Election::leave() {
  if (reports_.get() != nullptr) return reports_->leave();
  if (links_.get() != nullptr) return links_->leave();
  return kj::READY_NOW;
}

// --- What this replica says ---

wire::ReplicaInfo Election::self() const {
  wire::ReplicaInfo self;
  self.id = id_;
  self.name = options_.name;
  self.address = options_.address;
  self.priority = options_.priority;
  self.version = VARVE_VERSION;
  self.since_wall_us = since_wall_us_;
  self.applied = core_.confirmed();
  self.epoch = core_.reign().value_or(reign_);
  self.successor = successor_;
  self.released = released_;
  self.checked = core_.checked();
  self.level = newest_level();
  self.is_engine = core_.is_engine();
  self.program = core_.program();
  self.background = core_.background();
  self.readiness = readiness();
  self.health = core_.health();
  self.readiness.wait_cause = core_.wait_cause();
  self.readiness.lease_delay = core_.lease_delay();
  std::optional<Error> problem = core_.unfit();  // also when it is closed
  if (const auto own = core_.problem(); own && own->effect == ReplicaProblem::Effect::kBehind)
    problem = problem.value_or(own->why);
  if (!problem) problem = refusal();
  if (!problem && reports_.get() != nullptr) problem = reports_->refusal();
  if (!problem) problem = core_.problem_of_timers();
  if (!problem && self.is_engine && !core_.reign())
    problem = Error(ErrorCode::kNotActive, "it is an Engine, and has no term now");
  if (core_.reign()) self.role = wire::ReplicaRole::kActive;
  if (problem) {
    if (!core_.reign()) self.role = wire::ReplicaRole::kUnfit;
    self.problem = problem->text();
  } else if (const TxId suspect = core_.suspect(); suspect.value != 0 && !core_.reign()) {
    self.problem =
        fmt::format("its last process ended while it applied transaction {}", suspect.value);
  } else if (is_turned_away_ && !core_.reign()) {
    self.problem = said_;  // clients and tools then learn that the journal is closed, for example
  }
  if (links_.get() != nullptr) links_->describe(self);
  if (reports_.get() != nullptr) reports_->describe(self);
  return self;
}

// The links add what they have tried.
wire::Readiness Election::readiness() const {
  return {.as_writer = wire::Readiness::AsWriter::kPending,
          .listens = options_.listens,
          .certificate_end_s = seams_.network.certificate_end_s(),
          .clients = static_cast<std::uint32_t>(count_clients_ ? count_clients_() : 0),
          .reached = ports_.reached,
          .unreached = ports_.unreached,
          .has_order = orders_ > 0};
}

bool Election::is_shut_off_from_clients() const {
  return options_.listens && readiness().has_expired(seams_.clock.wall_us());
}

std::optional<Error> Election::refusal() const {
  if (std::optional<Error> hang = hang_()) return hang;
  if (is_shut_off_from_clients())
    return Error(ErrorCode::kPermission,
                 "its certificate has expired, so no new client can connect to it");
  return links_.get() == nullptr ? std::nullopt : links_->refusal();
}

std::optional<Error> Election::problem() const {
  if (is_turned_away_ && !core_.reign()) return Error(ErrorCode::kRefused, said_);
  if (std::optional<Error> hang = hang_()) return hang;
  if (links_.get() == nullptr) {
    // The heartbeat is the only write of an idle replica, so it shows a disk that hangs or is
    // read-only. Other errors, such as a lack of space, need not concern the log.
    if (reports_.get() == nullptr) return std::nullopt;
    std::optional<Error> failure = reports_->refusal();
    if (!failure) failure = reports_->outage();
    const bool blames_the_disk =
        failure && (failure->code() == ErrorCode::kIo || failure->code() == ErrorCode::kReadOnly);
    return blames_the_disk ? failure : std::nullopt;
  }
  if (std::optional<Error> refused = refusal()) return refused;
  if (std::optional<Error> outage = links_->outage()) return outage;
  wire::ReplicaInfo own;
  links_->describe(own);
  if (own.reach.usual != wire::Reach::kNever || links_->could_commit(own)) return std::nullopt;
  return Error(ErrorCode::kIo, "no majority of the voters answers this replica");
}

void Election::on_active() {
  since_wall_us_ = seams_.clock.wall_us();
  active_at_ = seams_.clock.now();
  reign_ = core_.reign().value_or(reign_);
  successor_ = {};
  released_ = false;
  retry_ = kRetryMin;
  could_not_commit_ = false;
  is_turned_away_ = false;
  if (links_.get() != nullptr) links_->tell();
  if (reports_.get() != nullptr) reports_->tell();
}

void Election::on_standby(const Error& why) {
  const nanoseconds now = seams_.clock.now();
  since_wall_us_ = seams_.clock.wall_us();
  if (is_failed_commit(why.code())) {
    could_not_commit_ = true;
  } else if (!is_no_fault(why.code())) {
    if (now - active_at_ >= kGoodReign) penalty_ = nanoseconds(0);
    penalty_ = std::clamp(2 * penalty_, kPenaltyMin, kPenaltyMax);
    penalty_until_ = now + penalty_;
  }
  // It was told to step down, or has resigned: another one first.
  if (why.code() == ErrorCode::kNotActive || why.code() == ErrorCode::kRefused)
    retry_at_ = now + for_the_successor();
  // A disk that fails at each write must not be given ten terms a second.
  if (options_.leads_alone && why.code() != ErrorCode::kNotActive)
    tasks_.add(lead_again(is_no_fault(why.code()) ? kRetryMin : kRetryMax));
  if (links_.get() != nullptr) links_->tell();
}

// --- What the others say ---

std::optional<wire::ReplicaInfo> Election::active() const {
  std::optional<wire::ReplicaInfo> active;
  for (wire::ReplicaInfo& replica : links_->replicas())
    if (replica.role == wire::ReplicaRole::kActive && (!active || replica.epoch > active->epoch))
      active = std::move(replica);
  return active;
}

// The log names no time of day, so each replica counts from when it hears of the pause.
void Election::look_for_pause() {
  const ElectionPause pause = links_->pause();
  if (pause.seconds == 0) {
    paused_until_ = nanoseconds(0);
  } else if (pause.id != pause_id_ || paused_until_.count() == 0) {
    pause_id_ = pause.id;
    paused_until_ = seams_.clock.now() + std::chrono::seconds(pause.seconds);
  }
}

void Election::look_for_refusal() {
  const std::optional<Error> refused = refusal();
  if (std::exchange(was_refused_, refused.has_value()) == refused.has_value()) return;
  if (refused)
    seams_.log(LogLevel::kWarning, fmt::format("election: {} is ineligible to lead: {}",
                                               options_.name, refused->text()));
  else
    seams_.log(
        LogLevel::kInfo,
        fmt::format("election: the reason that made {} ineligible has ended", options_.name));
}

// Protocol R94, R163 and R175. The heir's certificate ends later than this one, its port is
// reached, and it does not hang. So the lead cannot go in a circle.
void Election::look_for_heir() {
  const nanoseconds now = seams_.clock.now();
  if (!core_.reign() || (!is_shut_off_from_clients() && !ports_.is_own_closed && !hang_())) return;
  if (!options_.stands || now < paused_until_ || now < hand_over_at_) return;
  std::vector<wire::ReplicaInfo> heirs = rivals();
  std::erase_if(heirs, [this](const wire::ReplicaInfo& heir) {
    if (!options_.listens) return !heir.can_take_over();
    // With an expired certificate this replica reaches no port.
    const bool is_reached =
        is_shut_off_from_clients() || std::ranges::count(ports_.reached, heir.id) > 0;
    return !heir.can_take_over() || !heir.readiness.listens || !is_reached ||
           heir.readiness.has_expired(seams_.clock.wall_us() + kHeirOutlivesUs);
  });
  if (heirs.empty()) return;
  hand_over_at_ = now + kHandOverPause;
  tasks_.add(hand_over(std::ranges::max_element(heirs, {}, &wire::ReplicaInfo::priority)->name));
}

Task<void> Election::hand_over(std::string heir) {
  const std::string why =
      hang_() ? fmt::format("{} hangs", options_.name)
      : is_shut_off_from_clients()
          ? fmt::format("the certificate of {} has expired", options_.name)
          : fmt::format("no standby reaches {} at {}", options_.name, options_.address);
  seams_.log(LogLevel::kWarning, fmt::format("election: {}, so it hands over to {}", why, heir));
  const std::optional<Epoch> epoch = core_.reign();
  const Result<void> done = co_await transfer_to(std::move(heir));
  if (done || core_.reign() == epoch) hand_over_at_ = seams_.clock.now() + kHandOverRetry;
  if (!done) seams_.log(LogLevel::kWarning, fmt::format("election: {}", done.error().text()));
}

void Election::look() {
  look_for_pause();
  look_for_refusal();
  look_for_heir();
  links_->set_replaceable(options_.stands && seams_.clock.now() >= paused_until_);
  for (const wire::ReplicaInfo& replica : links_->replicas()) {
    if (replica.successor.is_nil() || replica.epoch <= given_up_) continue;
    given_up_ = replica.epoch;
    given_up_at_ = seams_.clock.now();
    given_to_ = replica.successor;
  }
  const std::vector<wire::ReplicaInfo> all_others = others();
  core_.compare_with(all_others);
  if (core_.reign()) core_.hear_as_leader(all_others);
  core_.watch_following(all_others, std::max(links_->lease() / 2, kStallMin));
  const auto leads = active();
  if (options_.logs_failovers) failovers_.look(seams_, leads, links_->nobody_writes());
  // The successor's time begins when the leader has closed its log, however long that takes.
  if (leads && leads->epoch == given_up_ && !links_->nobody_writes())
    given_up_at_ = seams_.clock.now();
  if (leads && leads->epoch > reign_) could_not_commit_ = false;
  if (leads && !links_->nobody_writes()) is_turned_away_ = false;
  if (!leads || leads->id == id_)
    core_.name_active("");
  else
    core_.name_active(
        fmt::format("{}{}{}", leads->name, leads->address.empty() ? "" : " at ", leads->address));
}

std::vector<wire::ReplicaInfo> Election::rivals() const {
  std::vector<wire::ReplicaInfo> rivals = links_->replicas();
  TxId furthest = core_.applied();
  for (const wire::ReplicaInfo& replica : rivals) furthest = std::max(furthest, replica.applied);
  std::erase_if(rivals, [&](const wire::ReplicaInfo& replica) {
    return replica.id == id_ || replica.role != wire::ReplicaRole::kStandby ||
           !links_->could_commit(replica) || replica.applied.value + kFarBehind < furthest.value;
  });
  return rivals;
}

nanoseconds Election::turn() const {
  const wire::ReplicaInfo own = self();
  const std::vector<wire::ReplicaInfo> all = rivals();
  const auto is_slow = [&](const wire::ReplicaInfo& replica) {
    const auto outdoes = [&](const wire::ReplicaInfo& other) {
      return links_->could_commit(other) && is_far_quicker(other.reach, replica.reach.usual);
    };
    return outdoes(own) || std::ranges::any_of(all, outdoes);
  };
  const std::set<Uuid> later = short_of_clients(links_->replicas());
  const auto rank = [&](const wire::ReplicaInfo& replica) {
    return std::tuple(-std::int64_t{replica.priority}, later.contains(replica.id), replica.name);
  };
  const bool is_last = could_not_commit_ || core_.trouble() || refusal() || ports_.is_own_closed ||
                       !links_->could_commit(own) || is_slow(own);
  nanoseconds wait = is_last && !all.empty() ? kBeforeTheLast : nanoseconds(0);
  if (!all.empty() && !links_->could_commit(own)) wait = kBeforeTheCutOff;
  for (const wire::ReplicaInfo& rival : all) {
    const bool far_behind = own.applied.value + kFarBehind < rival.applied.value;
    const bool is_before = far_behind || rank(rival) < rank(own);
    const nanoseconds its_round_trip = bounded_round_trip(rival.reach);
    if (is_last || (is_before && !is_slow(rival)))
      wait += kTurn + std::max(links_->round_trip(), its_round_trip) + 2 * its_round_trip;
  }
  // The handshakes of those clients can slow the first candidate down by more than a turn.
  if (later.contains(id_) && !all.empty()) wait = std::max(wait, links_->lease() / 10);
  // It waits longer than any other reason makes a rival wait (R153).
  if (core_.should_lead_last() && !all.empty()) wait += kBeforeTheLast + links_->lease() / 2;
  return wait;
}

// --- Standing ---

nanoseconds Election::for_the_successor() const {
  return kForTheSuccessor + (links_.get() == nullptr ? nanoseconds(0) : 4 * links_->round_trip());
}

bool Election::is_successor() const {
  return given_to_ == id_ && seams_.clock.now() - given_up_at_ < for_the_successor();
}

bool Election::may_stand() const {
  if (core_.reign() || core_.unfit() || !links_->nobody_writes()) return false;
  if (core_.teller().is_stopping()) return false;
  if (is_successor()) return true;
  const nanoseconds now = seams_.clock.now();
  const bool for_another = given_up_.value > 0 && now - given_up_at_ < for_the_successor();
  const bool is_punished = now < penalty_until_ && !rivals().empty();
  const bool is_paused = now < paused_until_;
  return options_.stands && now >= retry_at_ && !for_another && !is_punished && !is_paused;
}

// The turn is counted anew when a candidate has come between, and follows the news of the rivals.
Task<void> Election::run() {
  std::optional<nanoseconds> free_since;
  nanoseconds pause = kLookInterval;
  while (true) {
    kj::Promise<void> stopped = core_.teller().when_stopped().then([this] { links_->tell(); });
    co_await links_->when_changed()
        .exclusiveJoin(at_tick_within(seams_.clock, std::exchange(pause, kLookInterval)))
        .exclusiveJoin(kj::mv(stopped));
    look();
    if (!may_stand()) {
      free_since.reset();
      continue;
    }
    const nanoseconds now = seams_.clock.now();
    if (!free_since) free_since = now;
    if (const nanoseconds rest = *free_since + turn() - now; rest.count() > 0 && !is_successor()) {
      pause = std::min(rest, kLookInterval);
      continue;
    }
    free_since.reset();
    co_await stand();
  }
}

std::string lost_election_line(const std::string& name, const Error& why) {
  return fmt::format("election: {} stays a standby: {}", name, why.text());
}

Task<void> Election::stand() {
  CHECK(!core_.reign() && !core_.unfit() && !core_.teller().is_stopping(), options_.name);
  const auto leading = [this] { return active().value_or(wire::ReplicaInfo()).epoch; };
  const Epoch before = leading();
  auto reign = co_await core_.lead(false);
  if (reign) co_return;
  if (is_failed_commit(reign.error().code())) could_not_commit_ = true;
  const bool needs_operator = reign.error().code() == ErrorCode::kDamaged;
  // Another replica has won meanwhile, and the failover has its own lines.
  const bool has_lost = !needs_operator && leading() > before;
  if (!has_lost && std::exchange(said_, reign.error().text()) != reign.error().text())
    seams_.log(needs_operator ? LogLevel::kError : LogLevel::kInfo,
               lost_election_line(options_.name, reign.error()));
  is_turned_away_ = !has_lost && reign.error().code() == ErrorCode::kRefused;
  // Two that stood at the same moment must not do so again.
  const nanoseconds spread = retry_ + links_->round_trip();
  retry_at_ = seams_.clock.now() +
              nanoseconds(seams_.random.below(static_cast<std::uint64_t>(spread.count())));
  retry_ = std::min(2 * retry_, kRetryMax);
}

Task<void> Election::lead_again(nanoseconds pause) {
  for (;; pause = std::min(2 * pause, kRetryMax)) {
    co_await seams_.clock.after(pause);
    if (core_.unfit()) continue;
    const Result<Epoch> term = co_await core_.lead(false);
    if (term) co_return;
    if (std::exchange(said_, term.error().text()) != term.error().text())
      seams_.log(LogLevel::kWarning, "this replica cannot lead yet: " + said_);
  }
}

// --- Transfer ---

Result<wire::ReplicaInfo> Election::successor(const std::string& name, TxId applied) const {
  for (wire::ReplicaInfo& replica : links_->replicas()) {
    if (replica.name != name) continue;
    if (replica.role == wire::ReplicaRole::kUnfit)
      return fail(ErrorCode::kRefused, fmt::format("{} cannot lead: {}", name, replica.problem));
    if (replica.applied.value + kFarBehind < applied.value)
      return fail(ErrorCode::kBusy,
                  fmt::format("{} is {} transactions behind: wait until it has caught up", name,
                              applied.value - replica.applied.value));
    return std::move(replica);
  }
  return fail(ErrorCode::kNotFound, fmt::format("no replica of the name {} is connected to {}",
                                                name, links_->meeting_place()));
}

// Under load a standby seems far behind only because its news is old.
Task<Result<wire::ReplicaInfo>> Election::await_successor(std::string name) {
  const TxId applied = core_.applied();
  const nanoseconds until = seams_.clock.now() + std::min(links_->lease() / 2, kNewsAgeMax);
  while (true) {
    Result<wire::ReplicaInfo> next = successor(name, applied);
    if (next || next.error().code() != ErrorCode::kBusy || seams_.clock.now() >= until)
      co_return next;
    co_await links_->when_changed().exclusiveJoin(seams_.clock.after(kLookInterval));
  }
}

Task<Result<void>> Election::transfer_to(std::string name, Caller caller) {
  const std::optional<Epoch> epoch = core_.reign();
  if (name == options_.name) {
    if (!epoch) CO_TRY(co_await core_.lead(false, caller));
    co_return ok();
  }
  if (!epoch) co_return fail(ErrorCode::kNotActive, "transfer: this replica does not lead");
  CO_ASSIGN_OR_RETURN(const wire::ReplicaInfo next, co_await await_successor(name));
  if (core_.reign() != epoch)
    co_return fail(ErrorCode::kNotActive, "transfer: this replica does not lead any more");
  successor_ = next.id;  // the others hear it before they hear that the writer has gone
  links_->tell();
  CO_TRY(co_await core_.step_down());
  CHECK(core_.reign() != epoch, epoch->value);
  reign_ = *epoch;
  released_ = true;  // only now, since the hold is over (protocol R45)
  links_->tell();
  const nanoseconds patience = kTransferPatience + 8 * links_->round_trip();
  const nanoseconds until = seams_.clock.now() + patience;
  while (seams_.clock.now() < until) {
    const auto leads = active();
    if (leads && leads->epoch > *epoch) {
      if (leads->id == next.id) co_return ok();
      co_return fail(ErrorCode::kBusy,
                     fmt::format("transfer: {} was faster than {}, and leads", leads->name, name));
    }
    co_await links_->when_changed().exclusiveJoin(seams_.clock.after(kLookInterval));
  }
  co_return fail(ErrorCode::kBusy,
                 fmt::format("transfer: {} does not lead after {} s", name,
                             std::chrono::duration_cast<std::chrono::seconds>(patience).count()));
}

// Once begun it goes on, also when the connection that brought the request ends.
Task<wire::Answer> Election::transfer(std::string to) {
  if (core_.is_engine())
    co_return wire::Refusal::of(Error(ErrorCode::kRefused, "an Engine leads until it is closed"));
  // The operator's address may end with ?elect=yes although the address of this replica does not.
  if (links_.get() == nullptr)
    co_return wire::Refusal::of(Error(
        ErrorCode::kRefused,
        fmt::format("transfer: the program of {} elects by itself, because its journal's address "
                    "lacks ?elect=yes; let that program call step_down() and lead()",
                    options_.name)));
  auto paf = kj::newPromiseAndFulfiller<wire::Answer>();
  tasks_.add(transfer_and_tell(std::move(to), kj::mv(paf.fulfiller)));
  co_return co_await kj::mv(paf.promise);
}

Task<void> Election::transfer_and_tell(std::string to,
                                       kj::Own<kj::PromiseFulfiller<wire::Answer>> done) {
  auto transferred = co_await transfer_to(std::move(to));
  done->fulfill(transferred ? wire::Answer(wire::Done{})
                            : wire::Answer(wire::Refusal::of(transferred.error())));
}

// --- Other orders ---

// Once begun it goes on too.
Task<wire::Answer> Election::obey(wire::ReplicaOrder order) {
  co_return co_await tasks_.see_through<wire::Answer>(carry_out(order));
}

Task<wire::Answer> Election::carry_out(wire::ReplicaOrder order) {
  ++orders_;
  KJ_DEFER(--orders_);
  if (order.kind == wire::ReplicaOrder::Kind::kFinalizeUpgrade) {
    const Result<std::string> done = co_await core_.finalize_upgrade(order.force);
    if (links_.get() != nullptr) links_->tell();
    co_return done ? wire::Answer(*done) : wire::Answer(wire::Refusal::of(done.error()));
  }
  const Result<std::string> done = co_await core_.checkpoint_on_order();
  co_return done ? wire::Answer(*done) : wire::Answer(wire::Refusal::of(done.error()));
}

}  // namespace varve
