#include "library/roles/replica_core.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/result.h"
#include "journal/background_work.h"
#include "journal/cursor.h"
#include "library/roles/other_builds.h"
#include "library/state/apply/timer_set.h"

namespace varve {
namespace {

// A replica that closes waits this long for a candidacy that makes no progress.
constexpr std::chrono::seconds kCandidacyAfterClose{1};

// When the user's standby() takes longer than this, the others must not count on this replica
// (R52).
constexpr std::chrono::milliseconds kSlowStop{100};

// A standby that has undone a transaction reports that only when the leader's skip is this late.
constexpr std::chrono::seconds kSkipPatience{3};

// Another replica may answer, and this one may be fit again later.
Error refusal_of_read(const Error& why) {
  if (why.code() == ErrorCode::kClosed) return why;
  return {ErrorCode::kBusy, "this replica is not eligible to answer: " + why.text()};
}

}  // namespace

ReplicaCore::ReplicaCore(Seams seams, JournalOpener opener, LeaderConfig config,
                         StateMachine& machine, SubmitQueue& queue, PublishedView& published,
                         RoleEvents events)
    : seams_(seams),
      config_(std::move(config)),
      state_(machine,
             [this] {
               if (!config_.is_engine) views_.on_change();
               latest_reads_.on_change();
               applied_.raise();
             }),
      rescue_(std::make_shared<StateRescue>(seams, state_, config_.unlogged_directory)),
      checks_(seams,
              {config_.replica_name, config_.image_chunk_bytes, config_.checkpoint.images_kept},
              [this] { return state_.applied_bytes(); }),
      views_(seams.clock, state_, published, [this] { return why_state_is_wrong(); }),
      latest_reads_(seams.clock, state_, [this] { return newest_end(); }),
      queue_(queue),
      teller_(seams.clock, std::move(events)),
      standby_(seams, std::move(opener),
               {config_, *this, state_, *rescue_, checks_, views_, roles_}) {
  queue_.refuse(standby_refusal());
  queue_.clock = &seams.clock;
}

Task<Result<void>> ReplicaCore::load() {
  {
    const Turns::Turn turn = co_await roles_.take();
    CO_TRY(co_await standby_.prepare());
    namespace_id_ = standby_.opened().journal->namespace_id();
    makes_checkpoints_ = checkpoints_by_itself(config_.checkpoint, standby_.opened().journal.get());
  }
  publish_unless_engine();  // also of an empty log
  health_.begin();
  co_return ok();
}

// A state that an Engine keeps need not have a cheap freeze(), and nobody could read the view.
void ReplicaCore::publish_unless_engine() {
  if (!config_.is_engine) views_.publish();
}

// --- Following ---

void ReplicaCore::follow() {
  if (!config_.is_engine) standby_.follow();
}

void ReplicaCore::begin_following(MembersAhead ahead) {
  standby_.set_members_ahead(std::move(ahead));
  follow();
}

void ReplicaCore::meet_at(ReplicaLinks& links, Uuid id) {
  links_ = &links;
  id_ = id;
  reports_ = run_eagerly(report_lack_of_memory());
}

// A leader that has lacked memory too commits nothing until it has this report (R172).
Task<void> ReplicaCore::report_lack_of_memory() {
  while (true) {
    co_await state_.when_apply_fails();
    if (state_.failure() && state_.failure()->lacks_memory()) links_->tell();
  }
}

// A state of a lost history has no vote: the log may have another one at the same txid.
wire::CheckedState ReplicaCore::checked() const {
  return state_.unlogged() ? wire::CheckedState() : checks_.own();
}

void ReplicaCore::compare_with(const std::vector<wire::ReplicaInfo>& others) {
  if (state_.unlogged() || closed_) return;
  const bool is_doubted = checks_.compare(others, reign().has_value());
  views_.review();
  if (is_doubted && leader_.get() == nullptr) anew_ = run_eagerly(follow_anew());
  // A state that stays wrong is not made anew, so its leader gives way only to a fit standby.
  const bool has_successor =
      std::ranges::count(others, wire::ReplicaRole::kStandby, &wire::ReplicaInfo::role) > 0;
  if (leader_.get() != nullptr && (is_doubted || (checks_.contradiction() && has_successor)))
    leader_->end(problem()->why.within("another replica must lead"));
}

Task<void> ReplicaCore::follow_anew() {
  const Turns::Turn turn = co_await roles_.take();
  if (leader_.get() != nullptr || closed_) co_return;
  co_await standby_.stop();
  follow();
}

void ReplicaCore::watch_following(const std::vector<wire::ReplicaInfo>& others,
                                  std::chrono::nanoseconds stall_time) {
  stall_time_ = stall_time;
  const bool was_stalled = is_stalled();
  standby_.watch(others, stall_time);
  if (!was_stalled && is_stalled() && !standby_.problem() && !unfit())
    seams_.log(LogLevel::kWarning, trouble()->text());
}

bool ReplicaCore::is_stalled() const {
  return leader_.get() == nullptr && !closed_ && standby_.is_stalled();
}

std::optional<Error> ReplicaCore::trouble() const {
  if (standby_.problem() || !is_stalled()) return standby_.problem();
  return Error(ErrorCode::kIo,
               fmt::format("following the journal: this standby does not get the committed "
                           "transactions after txid {}",
                           applied().value));
}

bool ReplicaCore::stands_still() const {
  if (leader_.get() != nullptr) return false;
  return unfit() || trouble() || !standby_.load_progress().empty() ||
         (state_.failure() && !awaits_skip());
}

// --- Leading ---

bool ReplicaCore::has_leader_lease() const {
  if (!reign()) return false;
  const std::shared_ptr<const ReignHold> hold = leader_->hold();
  return hold == nullptr || hold->holds(seams_.clock.since_boot());
}

std::optional<Epoch> ReplicaCore::reign() const {
  if (leader_.get() == nullptr || leader_->failure() || leader_->is_closed()) return std::nullopt;
  return leader_->epoch();
}

Error ReplicaCore::standby_refusal() const {
  return Error(ErrorCode::kNotActive,
               fmt::format("not submitted: this replica is a standby; submit to the active one{}{}",
                           active_.empty() ? "" : ", ", active_));
}

void ReplicaCore::name_active(std::string who) {
  if (std::exchange(active_, std::move(who)) == active_) return;
  if (leader_.get() == nullptr && !closed_) queue_.refuse(standby_refusal());
}

bool ReplicaCore::awaits_skip() const {
  return state_.may_get_past_failure() && state_.failure()->is_undone && !standby_.problem() &&
         seams_.clock.now() < state_.failure()->at + kSkipPatience;
}

// The one list of a replica's problems, the worst first.
std::optional<ReplicaProblem> ReplicaCore::problem() const {
  using enum ReplicaProblem::Effect;
  const std::optional<ApplyFailure>& failure = state_.failure();
  const std::optional<Error>& following = standby_.problem();
  if (state_.unlogged()) return {{kWrong, state_.unlogged()->why}};
  if (checks_.doubt()) return {{kWrong, *checks_.doubt()}};
  if (checks_.contradiction()) return {{kWrong, *checks_.contradiction()}};
  if (rescue_->loss()) return {{kStopped, *rescue_->loss()}};
  if (awaits_skip()) return std::nullopt;
  if (failure && !failure->may_be_skipped_as(config_.skip))
    return {
        {state_.may_get_past_failure() ? kBehind : kStopped, error_of(*failure, state_.machine())}};
  if (following && following->code() == ErrorCode::kNewerLayout) return {{kStopped, *following}};
  // The program is outdated for the image that it needs.
  if (following && following->code() == ErrorCode::kRefused && !state_.is_good() && !failure)
    return {{kStopped, *following}};
  if (!standby_.load_progress().empty())
    return {{kBehind, Error(ErrorCode::kBusy, standby_.load_progress())}};
  if (auto why = trouble()) return {{kBehind, *std::move(why)}};
  if (state_.dissent()) return {{kBehind, *state_.dissent()}};
  if (auto why = teller_.stopping_for(kSlowStop)) return {{kBehind, *std::move(why)}};
  if (failure) return {{kNone, error_of(*failure, state_.machine())}};
  return std::nullopt;
}

std::optional<Error> ReplicaCore::unfit() const {
  if (closed_) return Error(ErrorCode::kClosed, "the replica is closed");
  const std::optional<ReplicaProblem> found = problem();
  if (!found || found->effect < ReplicaProblem::Effect::kStopped) return std::nullopt;
  return found->why;
}

std::optional<Error> ReplicaCore::why_state_is_wrong() const {
  const std::optional<ReplicaProblem> found = problem();
  if (!found || found->effect < ReplicaProblem::Effect::kWrong) return std::nullopt;
  return refusal_of_read(found->why);
}

Task<Result<Epoch>> ReplicaCore::lead(bool force, Caller caller) {
  while (true) {
    Turns::Turn turn = co_await roles_.take();
    if (leader_.get() != nullptr && !leader_->failure()) co_return leader_->epoch();
    if (auto why = unfit()) co_return fail(*why);
    CHECK(!config_.is_engine || leader_.get() == nullptr, "an Engine has one term");
    if (leader_.get() != nullptr) {
      reign_ = nullptr;
      auto ended = co_await end_reign(*leader_->failure());
      follow();
    }
    // A new term begins only after the user has stopped the work of the last one (R52).
    if (!teller_.is_stopping()) co_return co_await begin_reign(force);
    turn.end();  // the user may need it to stop
    const Result<void> stopped = co_await teller_.wait_until_stopped(caller);
    if (!stopped) co_return fail(stopped.error());
  }
}

Task<Result<Epoch>> ReplicaCore::begin_reign(bool force) {
  co_await standby_.stop();
  auto stood = co_await stand_until_closed(force);
  // The open of an Engine fails, and leaves the disk as it is.
  if (!stood && config_.is_engine) co_return fail(stood.error());
  // The log may be purged above this state. The next attempt then loads a newer image.
  for (PurgeRace race; !stood;) {
    const bool is_purged = stood.error().cause() == ErrorCause::kPurged;
    if (!race.allows_another_attempt(stood.error(), is_purged ? applied() : TxId())) break;
    auto stood_again = co_await stand_until_closed(force);
    stood = kj::mv(stood_again);
  }
  if (!stood) {
    note_failure_to_lead(stood.error());
    if (state_.awaits_own_skips()) state_.forget();  // the log may lack their records
    // The state is saved before the caller hears of the failure, because it may end the process.
    views_.review();
    rescue_->hear(stood.error());
    // Each candidacy interrupts the standby, which may thus never get to its own audit (R124).
    const ErrorCode code = stood.error().code();
    const bool has_other_candidate = code == ErrorCode::kBusy || code == ErrorCode::kFenced;
    if (!has_other_candidate && !closed_) co_await rescue_->audit_nodes();
    co_await rescue_->save();
    follow();
    co_return fail(stood.error());
  }
  co_return leader_->epoch();
}

kj::Promise<Result<void>> ReplicaCore::stand_until_closed(bool force) {
  kj::Promise<Result<void>> standing = stand(force);
  return standing.exclusiveJoin(until_given_up());
}

// A replica that closes ends its candidacy when that makes no progress, because the other replicas
// may have closed too, with their nodes. The load of an image counts as progress.
Task<Result<void>> ReplicaCore::until_given_up() {
  if (!closed_) co_await closing_.wait();
  TxId before;
  do {
    before = applied();
    co_await seams_.clock.after(kCandidacyAfterClose);
  } while (applied() != before || !state_.is_good());
  co_return fail(ErrorCode::kClosed, "the replica is closed");
}

Task<Result<void>> ReplicaCore::stand(bool force) {
  CO_TRY(co_await standby_.prepare());
  if (links_ != nullptr) co_await links_->refresh();
  // The replica may have closed, or apply() may have thrown meanwhile. Then it fences nobody.
  if (auto why = unfit()) co_return fail(*why);
  // The state is current, so the leader loads nothing, and applies only the tail of the log (R38).
  OpenedJournal opened = standby_.hand_over();
  TermStart start;
  start.owner = this;
  start.force = force;
  // Journal nodes give the end of the log to the winner, which may be the quicker way.
  start.catches_up_first = is_stalled() && !standby_.members_are_ahead();
  start.stall_time = stall_time_;
  start.last_mark = checks_.own().txid;
  start.until_lost = opened.until_lost;
  start.rescue = rescue_;
  auto leader = co_await Leader::open(seams_, kj::mv(opened.journal), kj::mv(opened.images),
                                      config_, state_, queue_, start);
  if (!leader) co_return fail(leader.error());
  if (closed_) {  // meanwhile
    auto left = co_await (*leader)->leave();
    co_return fail(ErrorCode::kClosed, "the replica is closed");
  }
  if ((*leader)->failure()) co_return fail(*(*leader)->failure());
  // The queue opens only now, when all that was ever committed is applied (R39).
  leader_ = kj::mv(*leader);
  standby_.forget_problem();
  failure_to_lead_.reset();
  if (has_viewers()) views_.publish();  // a repeat may be answered at once (R160)
  queue_.accept(leader_->epoch());
  leader_->pump();
  teller_.tell_active(leader_->epoch(), leader_->hold());
  reign_ = run_eagerly(watch_reign());
  co_return ok();
}

Task<void> ReplicaCore::watch_reign() {
  kj::Promise<Error> over = leader_->when_over();
  const Error why = co_await kj::mv(over);
  teller_.tell_standby(why);  // at once: another replica may lead already
  note_failure_to_lead(why);
  if (config_.is_engine) co_return;  // the end of its term is final
  const Turns::Turn turn = co_await roles_.take();
  auto ended = co_await end_reign(why);
  follow();
}

// Applies what is committed, and answers every submitter. The state stays.
Task<Result<void>> ReplicaCore::end_reign(Error why) {
  teller_.tell_standby(why);
  queue_.refuse(closed_ ? std::move(why) : standby_refusal());
  checks_.stop();
  auto ended = co_await leader_->leave();
  leader_ = nullptr;
  co_return ended;
}

Task<Result<void>> ReplicaCore::give_up_reign(Error why) {
  const Turns::Turn turn = co_await roles_.take();
  if (leader_.get() == nullptr) co_return ok();
  reign_ = nullptr;
  auto ended = co_await end_reign(std::move(why));
  follow();
  co_return ended;
}

// --- For its leader ---

std::vector<wire::ReplicaInfo> ReplicaCore::others() const {
  if (links_ == nullptr) return {};
  std::vector<wire::ReplicaInfo> others = links_->replicas();
  std::erase_if(others, [this](const wire::ReplicaInfo& replica) { return replica.id == id_; });
  return others;
}

std::optional<KnownReplicas> ReplicaCore::replicas_of_last_day() const {
  // An Engine takes no part in a rolling upgrade, so its schema is active at once.
  if (links_ == nullptr || config_.is_engine) return KnownReplicas();
  std::optional<std::vector<wire::ReplicaInfo>> away = links_->away();
  if (!away) return std::nullopt;
  KnownReplicas known{others(), *std::move(away)};
  std::erase_if(known.there, [](const wire::ReplicaInfo& other) { return other.is_engine; });
  return known;
}

void ReplicaCore::on_mark(FrozenState&& state, HostImages& images) {
  checks_.begin(CheckpointMark(), std::move(state), images,
                state_.program().residue().is_comparable());
}

// --- For its users ---

void ReplicaCore::pump() {
  if (leader_.get() != nullptr)
    leader_->pump();
  else
    queue_.tell_refused();
}

kj::Promise<Result<TxId>> ReplicaCore::checkpoint() {
  if (leader_.get() != nullptr) return leader_->checkpoint();
  return Result<TxId>(
      fail(ErrorCode::kNotActive, "checkpoint: this replica is a standby; ask the active one"));
}

kj::Promise<Result<std::string>> ReplicaCore::checkpoint_on_order() {
  if (leader_.get() != nullptr) return leader_->checkpoint_on_order();
  return Result<std::string>(
      fail(ErrorCode::kNotActive, "checkpoint: this replica is a standby; ask the active one"));
}

kj::Promise<Result<std::string>> ReplicaCore::finalize_upgrade(bool force) {
  if (leader_.get() != nullptr) return leader_->finalize_upgrade(force);
  return Result<std::string>(
      fail(ErrorCode::kNotActive,
           "finalizing the upgrade: this replica is a standby; ask the active one"));
}

kj::Promise<Result<void>> ReplicaCore::advance_timers(std::chrono::nanoseconds by) {
  if (leader_.get() != nullptr) return leader_->advance_timers(by);
  return Result<void>(fail(ErrorCode::kNotActive, "only the leader counts timers"));
}

kj::Promise<Result<Outcome>> ReplicaCore::outcome(Ticket ticket) {
  return leader_.get() != nullptr ? leader_->outcome(ticket) : standby_.outcome(ticket);
}

kj::Promise<Result<LogPosition>> ReplicaCore::newest_end() {
  return leader_.get() != nullptr ? leader_->newest_end() : standby_.newest_end();
}

kj::Promise<Result<TxId>> ReplicaCore::latest(std::chrono::nanoseconds within,
                                              std::function<void()> on_asking) {
  if (const std::optional<Error> why = unfit()) return Result<TxId>(fail(refusal_of_read(*why)));
  kj::Promise<Result<TxId>> applied = latest_reads_.wait(std::move(on_asking));
  return applied.exclusiveJoin(seams_.clock.after(within).then([]() -> Result<TxId> {
    return fail(ErrorCode::kBusy,
                "the latest view is asked for, and this replica cannot tell in time that it "
                "has all that was acknowledged: ask again, or ask for AtLeast");
  }));
}

// A leader acknowledges only what it has applied. So it is enough that no newer term has begun.
Task<Result<TxId>> ReplicaCore::acknowledged_if_behind() {
  constexpr std::chrono::milliseconds kPatience{200};
  if (!state_.cost().complaint(seams_.clock.now())) co_await seams_.clock.after(kPatience);
  if (const std::optional<Epoch> term = reign()) {
    const Result<LogPosition> end = co_await newest_end();
    if (end && end->epoch == *term && reign() == term) co_return applied();
  }
  co_return co_await kj::Promise<Result<TxId>>(kj::NEVER_DONE);
}

wire::ProgramInfo ReplicaCore::program() const {
  wire::ProgramInfo info = info_of(state_.program());
  info.build = state_.program().build();
  if (state_.failure()) info.failed_at = state_.failure()->txid;
  info.needs_image = state_.needs_image();
  info.needs_vote = state_.dissent().has_value();
  if (std::optional<std::string> slow = state_.cost().complaint(seams_.clock.now()))
    info.warnings.push_back(*std::move(slow));
  if (std::optional<std::string> skips = state_.warning_of_skips())
    info.warnings.push_back(*std::move(skips));
  if (std::optional<std::string> keys = clients().keys().warning(seams_.clock.wall_us());
      keys && reign())
    info.warnings.push_back(*std::move(keys));
  return info;
}

std::vector<BackgroundWork> ReplicaCore::background() const {
  if (reign()) {
    std::vector<BackgroundWork> all = leader_->background();
    // A new leader has seen the last checkpoint as a standby.
    if (BackgroundWork& checkpoints = all.front(); !checkpoints.age && checked().txid.value > 0)
      checkpoints.age =
          std::chrono::floor<std::chrono::seconds>(seams_.clock.now() - checks_.checked_at());
    return all;
  }
  const std::string unsent =
      standby_.opened().images.get() == nullptr ? "" : standby_.opened().images->unsent();
  return all_work(work_of(BackgroundWork::Kind::kCheckpoint, makes_checkpoints_, false,
                          {checks_.problem(), unsent}),
                  config_, standby_.opened().journal.get());
}

// Where other replicas may lead, an error of input or output may concern this host alone. Only a
// lack of space then proves that the journal takes no write.
void ReplicaCore::note_failure_to_lead(const Error& why) {
  using enum ErrorCode;
  const ErrorCode code = why.code();
  const bool is_of_disk =
      code == kIo || code == kOutcomeUnknown || code == kReadOnly || code == kPermission;
  if (code != kNoSpace && !(is_of_disk && config_.has_own_directory)) return;
  failure_to_lead_ = why;
  failed_in_ = leader_.get() != nullptr ? leader_->epoch() : state_.position().epoch;
}

HealthWatch::Facts ReplicaCore::facts_for_health() {
  if (reign()) return {.appends = leader_->append_facts(), .image_bytes = leader_->image_bytes()};
  if (!active_.empty() || state_.position().epoch > failed_in_) failure_to_lead_.reset();
  const HostImages* images = standby_.opened().images.get();
  return {.failure_to_lead = failure_to_lead_ ? failure_to_lead_->text() : "",
          .image_bytes = images == nullptr ? 0 : images->newest().bytes};
}

Status ReplicaCore::status() const {
  if (config_.is_engine && leader_.get() != nullptr) return leader_->status();
  Status status = reign() ? leader_->status() : Status();
  if (const std::optional<ReplicaProblem> found = problem()) status.failure = found->why.text();
  if (reign()) return status;
  status.role = closed_                              ? Status::Role::kClosed
                : state_.failure() && !awaits_skip() ? Status::Role::kFailed
                                                     : Status::Role::kStandby;
  status.program = status_of(state_.program());
  status.skips = state_.own_skips();
  status.memory = state_.memory();
  status.background = background();
  if (state_.is_readable()) status.timers.count = detail::TimerSet::timers_of(state_.machine());
  status.queue_bytes = queue_.held_bytes();
  standby_.report(status);
  return status;
}

// Worker threads fill the state machine during the load of an image. The loader holds the turn, so
// the read waits for it.
kj::Promise<void> ReplicaCore::inspect(std::function<void()> read) {
  if (state_.is_good() && !state_.is_readable())
    return applied_.wait().then([this, read = std::move(read)] { return inspect(read); });
  if (!state_.is_good() && !state_.failure())
    return roles_.take().then([read = std::move(read)](Turns::Turn&&) { read(); });
  read();
  return kj::READY_NOW;
}

// Another replica has taken over, or the nodes have gone. The submitters have heard of it. A moment
// later this replica would have been a standby, and those close without an error.
bool ReplicaCore::is_caused_by_others(ErrorCode code) const {
  if (config_.is_engine) return false;
  const bool is_silence = code == ErrorCode::kIo || code == ErrorCode::kOutcomeUnknown;
  return code == ErrorCode::kFenced || (is_silence && config_.is_far_away());
}

Task<Result<void>> ReplicaCore::close(std::function<kj::Promise<void>()> leave) {
  const Error why(ErrorCode::kClosed, "the replica is closed");
  closed_ = true;
  closing_.raise();
  health_.stop();
  queue_.refuse(why);
  // A standby may be waiting for the journal with the turn in its hands.
  if (leader_.get() == nullptr) co_await standby_.stop();
  const Turns::Turn turn = co_await roles_.take();
  reign_ = nullptr;
  Result<void> closed = ok();
  if (leader_.get() != nullptr) {
    co_await leader_->prepare_stop();
    // A short-lived Engine would never complete an image if its close gave the image up.
    Task<Result<void>> ending = config_.is_engine ? leader_->close() : end_reign(why);
    auto ended = co_await kj::mv(ending);
    if (!ended && !is_caused_by_others(ended.error().code())) closed = kj::mv(ended);
  }
  co_await standby_.stop();
  auto sealed = co_await standby_.close();
  if (closed) closed = kj::mv(sealed);
  publish_unless_engine();  // the last view
  if (links_ != nullptr && !config_.is_engine && state_.is_good() && state_.is_readable() &&
      state_.is_past_skips() && !why_state_is_wrong()) {
    links_->tell();  // the election begins meanwhile
    const std::function<Task<Result<OpenedJournal>>()> open = [this] {
      return standby_.open_apart();
    };
    co_await pass_state_on(seams_, config_, *this, state_, open);
  }
  if (leave) co_await leave();
  auto starts = co_await rescue_->check_before_stop(!why_state_is_wrong());
  if (closed) closed = kj::mv(starts);
  if (state_.has_running_checks()) co_await state_.end_checks();
  state_.close();
  co_return closed;
}

}  // namespace varve
