#include "library/roles/leader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/patience.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/lost_journal.h"
#include "journal/wire/reported_commits.h"
#include "library/roles/other_builds.h"
#include "library/roles/term_watch.h"
#include "library/state/state_recovery.h"
#include "library/state/unlogged_state.h"
#include "library/timers/term_timers.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kRescuePoll{10};

// A candidate must not lead while another replica reports commits that the journal lacks (R98). It
// writes nothing before that check, so an operator can still put the lost commits back.
Task<Result<kj::Own<JournalWriter>>> claim_whole_log(Journal& journal, LiveState& state,
                                                     WriterClaim claim, ReportedCommits reported) {
  // A candidacy on nodes makes the check with its promises, which costs no round trip.
  const bool is_on_nodes = claim.probes != nullptr;
  if (!is_on_nodes && reported.txid() > state.applied()) {
    CO_ASSIGN_OR_RETURN(const LogPosition end, co_await journal.newest_end());
    CO_TRY(reported.check_against(end.txid));
  }
  auto writer = co_await journal.become_writer(std::move(claim));
  if (writer || !is_on_nodes || writer.error().code() != ErrorCode::kDamaged)
    co_return kj::mv(writer);
  // This replica may have the lost commits too, and then it must save its state.
  const Result<LogPosition> end = co_await journal.newest_end();
  if (!end || !state.is_good() || end->txid >= state.position().txid) co_return kj::mv(writer);
  mark_unlogged(journal, state);
  co_return fail(state.unlogged()->why);
}

// Turns the cancelling of a request, at the end of the term, into an error.
template <typename T>
kj::Promise<Result<T>> until_cancelled(kj::Canceler& canceler, kj::Promise<Result<T>> request,
                                       ErrorCode code, const char* text) {
  return canceler.wrap(kj::mv(request)).catch_([code, text](kj::Exception&&) -> Result<T> {
    return fail(code, text);
  });
}

constexpr const char* kCheckpointGivenUp = "checkpoint: given up, since the term is over";

}  // namespace

Leader::Leader(Seams seams, kj::Own<Journal> journal, kj::Own<HostImages> images,
               LeaderConfig config, LiveState& state, SubmitQueue& queue, TermStart start)
    : seams_(seams),
      config_(std::move(config)),
      start_(std::move(start)),
      owner_(*start_.owner),
      state_(state),
      queue_(queue),
      journal_(kj::mv(journal)),
      images_(kj::mv(images)),
      checkpoints_(seams, config_, owner_, *journal_, *images_, state,
                   [this](CheckpointMark next) {
                     next.clears_residue = upgrade_.marks_clear_residue();
                     return commits_.append_record(FrameKind::kCheckpointMark, encode(next));
                   }),
      commits_(seams, config_, *journal_, state, queue, *this),
      upgrade_(seams, state.program(), queue, *this,
               [this] { return owner_.replicas_of_last_day(); }) {}

Leader::~Leader() noexcept(false) {}

Task<Result<kj::Own<Leader>>> Leader::open(Seams seams, kj::Own<Journal> journal,
                                           kj::Own<HostImages> images, LeaderConfig config,
                                           LiveState& state, SubmitQueue& queue, TermStart start) {
  auto leader = kj::heap<Leader>(seams, kj::mv(journal), kj::mv(images), std::move(config), state,
                                 queue, std::move(start));
  auto recovered = co_await leader->recover();
  if (!recovered) {
    auto closed = co_await leader->journal_->close();
    if (!closed) seams.log(LogLevel::kWarning, closed.error().text());
    co_return fail(recovered.error());
  }
  co_return kj::mv(leader);
}

Task<Result<void>> Leader::recover() {
  const auto began = seams_.clock.now();
  state_.open(seams_, config_.notes, *journal_, config_.skip);
  StateRecovery recovery(seams_, *images_, *journal_, state_, config_.skip);
  if (config_.is_engine) recovery.apply_unconfirmed();
  // A cold start reads the committed log first, so it finds corruption before it writes anything.
  const bool hot = state_.is_whole();
  if (!hot || start_.catches_up_first) CO_TRY(co_await recovery.begin());
  WriterClaim claim{config_.writer_name, config_.host, upgrade_.schema_to_claim(), start_.force};
  const auto candidacy = owner_.on_claim(claim);
  const ReportedCommits reported(owner_.others());
  auto writer = co_await claim_whole_log(*journal_, state_, std::move(claim), reported);
  if (!writer && config_.is_engine) co_return fail(writer.error().within("becoming the writer"));
  if (!writer) co_return fail(writer.error());  // a replica's caller says that it tried to lead
  writer_ = kj::mv(*writer);
  over_ = writer_->when_over()
              .then([this](Error&& error) {
                if (error.code() == ErrorCode::kFenced) audits_.clear();
                end(error);
              })
              .eagerlyEvaluate(nullptr);
  // The commit of the EpochStart has committed all frames before it, so the state can take them.
  kj::Promise<Result<void>> finishing = recovery.finish(*writer_, [this](TxId txid) {
    return has_anybody_applied(seams_.clock, owner_, state_.program().build(), txid);
  });
  if (!start_.force && start_.stall_time.count() > 0)
    finishing = finishing.exclusiveJoin(until_stalled());
  CO_TRY(co_await kj::mv(finishing));
  state_.end_start();
  const RecoveredState state = recovery.state();
  // A reader may have brought frames of a successor. They are committed, so the state keeps them.
  if (state_.position().epoch > writer_->epoch())
    co_return fail(ErrorCode::kFenced, fmt::format("a writer of epoch {} has taken over",
                                                   state_.position().epoch.value));
  // A quorum's writer may have framed control transactions of its own meanwhile; data only comes
  // from here.
  CHECK(state_.applied() <= writer_->committed().txid, state_.applied().value,
        writer_->committed().txid.value);

  recovery_ = {state.image, state.replayed, journal_->status().torn_bytes_cut,
               state.images_passed_over,
               std::chrono::duration_cast<std::chrono::microseconds>(seams_.clock.now() - began)};
  recovery_.skipped = state.skipped;
  state_.begin_term(writer_->epoch());
  commits_.begin(*writer_);  // first, because a checkpoint that is due appends its mark at once
  checkpoints_.begin(commits_.applier(), state, hot, start_.last_mark);
  if (start_.rescue) start_.rescue->note(*journal_);
  if (start_.until_lost)
    audits_.add(start_.until_lost(true).then([this](Error&& lost) { end(lost); }));
  // A restore from an old image gives an old state in a new journal.
  const Configuration members =
      decode_configuration(as_bytes(journal_->configuration())).value_or(Configuration());
  CO_TRY(co_await upgrade_.begin(level_of(members)));
  begin_timers();
  // An Engine has no work that ends with its term, and could never lead again.
  if (!config_.is_engine && hold() != nullptr) audits_.add(watch_leader_lease());
  co_return ok();
}

Task<void> Leader::watch_leader_lease() {
  const auto timeout = [this] {
    Status now;
    journal_->report(now);
    // The survivor of a pair waits for one election timeout before it asks the arbiter.
    return owner_.election_timeout() * (now.copies.voters == 2 ? 2 : 1);
  };
  const auto lapse = co_await until_lease_is_lost(seams_.clock, hold(), timeout);
  if (closing_) co_return;
  end(Error(ErrorCode::kIo, fmt::format("this replica has had no leader lease for {} ms",
                                        lapse / std::chrono::milliseconds(1))));
}

Task<Result<void>> Leader::begin_new_rules() {
  while (state_.program().facts().has_old_rules()) {
    const Checksums first = state_.checksums().next_record(false);
    CO_TRY(co_await apply_record(FrameKind::kChecksums, encode(first)));
    if (!state_.is_good()) co_return fail(ErrorCode::kClosed, "the term is over");
  }
  co_return ok();
}

void Leader::begin_timers() {
  if (failure_ || detail::MachineHooks::of(state_.machine()).timers == nullptr) return;
  timers_ = std::make_unique<TermTimers>(
      seams_, state_.machine(),
      TermTimers::Term{
          .hold = hold(),
          .commit =
              [this](std::string record) {
                return apply_record(FrameKind::kExpiry, std::move(record));
              },
          .calls = [this] { return owner_.call_load(); },
          .election_timeout = [this] { return owner_.election_timeout(); },
          .wait_causes =
              [this] {
                std::vector<TermTimers::Cause> all{{config_.replica_name, owner_.wait_cause()}};
                for (const wire::ReplicaInfo& other : owner_.others())
                  all.push_back({other.name, other.readiness.wait_cause});
                return all;
              }});
}

kj::Promise<Result<void>> Leader::advance_timers(std::chrono::nanoseconds by) {
  if (timers_ == nullptr) return ok();
  return until_cancelled<void>(asked_, timers_->advance(by), ErrorCode::kNotActive,
                               "the term is over");
}

std::string Leader::lease_delay() const {
  return timers_ == nullptr ? "" : timers_->lease_delay();
}

std::optional<Error> Leader::problem_of_timers() const {
  return timers_ == nullptr ? std::nullopt : timers_->problem();
}

// A candidate whose log does not arrive gives up only if a standby has applied more than it has.
// Any other standby would wait for the same frames (R91). The load of an image shows no progress,
// so it counts as progress.
Task<Result<void>> Leader::until_stalled() {
  Patience patience(seams_.clock, start_.stall_time);
  TxId applied = state_.applied();
  while (true) {
    co_await seams_.clock.after(patience.step());
    if (applied != state_.applied() || !state_.is_good()) patience.renew();
    applied = state_.applied();
    if (!patience.is_over()) continue;
    for (const wire::ReplicaInfo& other : owner_.others())
      if (other.role == wire::ReplicaRole::kStandby && other.applied > applied)
        co_return fail(ErrorCode::kIo,
                       fmt::format("the log after txid {} does not arrive, so this replica gives "
                                   "way to {}",
                                   applied.value, other.name));
  }
}

Task<Result<TxId>> Leader::apply_record(FrameKind kind, std::string body) {
  if (failure_) co_return fail(*failure_);
  if (closing_) co_return fail(ErrorCode::kClosed, "the engine is closing");
  CO_ASSIGN_OR_RETURN(const TxId txid, co_await commits_.append_record(kind, std::move(body)));
  while (!commits_.applier().broken() && (state_.position().txid < txid || !state_.is_readable()))
    co_await seams_.clock.after(std::chrono::milliseconds(1));
  if (const std::optional<Error> broken = commits_.applier().broken()) {
    end(*broken);  // now, so that the caller never sees this error beside a healthy status
    co_return fail(*broken);
  }
  co_return txid;
}

// Waits for the frames in flight first, because the image must have all that is acknowledged.
Task<void> Leader::rescue_state() {
  do co_await seams_.clock.after(kRescuePoll);
  while (!commits_.idle());
  if (!closing_) start_.rescue->note(*journal_);
  co_await start_.rescue->audit_nodes();
  co_await start_.rescue->save();
}

void Leader::end(const Error& error) {
  // A standby asks the nodes when it cannot follow. An Engine never opens its journal again.
  const bool asks_nodes = config_.is_engine && !failure_;
  if (start_.rescue && (start_.rescue->hear(error) || asks_nodes)) rescues_.add(rescue_state());
  if (failure_) return;
  failure_ = error;
  if (timers_ != nullptr) timers_->stop();
  // A fence says by itself that it has ended the term.
  const std::string over = fmt::format("the term of epoch {} is over", writer_->epoch().value);
  seams_.log(LogLevel::kError,
             error.code() == ErrorCode::kFenced ? error.text() : error.within(over).text());
  if (ending_.get() != nullptr) ending_->fulfill(Error(error));
  const ErrorCode code = error.code() == ErrorCode::kOutcomeUnknown ? ErrorCode::kIo : error.code();
  commits_.stop(error.within("not appended, the term is over").with_code(code));
}

void Leader::hear(const std::vector<wire::ReplicaInfo>& others) {
  commits_.confirm_at_once(has_other_build(others, state_.program().build()));
  checkpoints_.hear(others);
}

kj::Promise<bool> Leader::has_standby_applied(TxId txid) {
  return has_live_replica_applied(seams_.clock, owner_, state_.program().build(), txid);
}

void Leader::on_broken() {
  auto stopped = checkpoints_.stop();
}

kj::Promise<Error> Leader::when_over() {
  if (failure_) return Error(*failure_);
  auto paf = kj::newPromiseAndFulfiller<Error>();
  ending_ = kj::mv(paf.fulfiller);
  return kj::mv(paf.promise);
}

kj::Promise<Result<TxId>> Leader::checkpoint() {
  return until_cancelled(asked_, checkpoints_.run(), ErrorCode::kClosed, kCheckpointGivenUp);
}

kj::Promise<Result<std::string>> Leader::checkpoint_on_order() {
  return until_cancelled<std::string>(asked_, checkpoints_.run_and_describe(), ErrorCode::kClosed,
                                      kCheckpointGivenUp);
}

kj::Promise<Result<std::string>> Leader::finalize_upgrade(bool force) {
  return until_cancelled<std::string>(
      asked_, upgrade_.finalize(force), ErrorCode::kClosed,
      "finalizing the upgrade: the term is over; ask the next active replica");
}

kj::Promise<Result<Outcome>> Leader::outcome(Ticket ticket) {
  return until_cancelled<Outcome>(asked_, journal_->outcome(ticket), ErrorCode::kClosed,
                                  "outcome: not known before the term was over; ask again");
}

kj::Promise<Result<LogPosition>> Leader::newest_end() {
  return until_cancelled<LogPosition>(asked_, journal_->newest_end(), ErrorCode::kBusy,
                                      "the term is over");
}

Task<void> Leader::prepare_stop() {
  const Result<void> startable = co_await checkpoints_.before_stop();
  if (!startable) end(journal_lost(startable.error().text()));
}

Task<Result<void>> Leader::close() {
  co_await tell_all();
  co_await checkpoints_.stop();
  co_return co_await seal();
}

Task<Result<void>> Leader::leave() {
  co_await tell_all();
  asked_.cancel("the term is over");
  checkpoints_.abandon();
  co_return co_await seal();
}

Task<void> Leader::tell_all() {
  closing_ = true;
  commits_.end_checksums();
  if (timers_ != nullptr) timers_->stop();
  checkpoints_.refuse_more();
  // The closed queue refuses this submission, and answers it after all earlier ones.
  auto told = kj::newPromiseAndFulfiller<void>();
  const auto teller = std::make_shared<kj::Own<kj::PromiseFulfiller<void>>>(kj::mv(told.fulfiller));
  Engine::Completion last = [teller](const Result<Committed>&) { (*teller)->fulfill(); };
  queue_.submit(Bytes(), last, SubmitQueue::Full::kPass);
  pump();
  co_await kj::mv(told.promise);
  commits_.log_last_checksums();  // the writer's close waits for the record
}

Task<Result<void>> Leader::seal() {
  audits_.clear();
  if (start_.rescue) start_.rescue->note(*journal_);
  auto written = co_await writer_->close();
  auto closed = co_await journal_->close();
  closed_ = true;
  if (start_.rescue) {
    // The last sync may be the first to miss a file.
    if (!written) start_.rescue->hear(written.error());
    if (!closed) start_.rescue->hear(closed.error());
    co_await start_.rescue->save();
  }
  if (failure_) co_return fail(*failure_);
  if (!written) co_return fail(written.error());
  co_return kj::mv(closed);
}

Status Leader::status() const {
  Status status;
  status.recovery = recovery_;
  const JournalStatus journal = journal_->status();
  status.role = closed_    ? Status::Role::kClosed
                : failure_ ? Status::Role::kFailed
                           : Status::Role::kActive;
  if (failure_) status.failure = failure_->text();
  status.timers.count = detail::TimerSet::timers_of(state_.machine());
  if (timers_ != nullptr) timers_->report(status.timers);
  status.epoch = writer_->epoch();
  status.last_submitted = writer_->end().txid;
  status.committed = writer_->committed().txid;
  status.applied = state_.applied();
  status.first_in_log = journal.first;
  status.segments = journal.segments;
  status.log_bytes = journal.bytes;
  status.queue_bytes = queue_.held_bytes();
  status.program = status_of(state_.program());
  status.skips = state_.own_skips();
  status.memory = state_.memory();
  commits_.report(status);
  checkpoints_.report(status);
  journal_->report(status);
  return status;
}

}  // namespace varve
