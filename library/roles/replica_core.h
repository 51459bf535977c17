// Changes the role of one replica. As a Standby it follows the journal and keeps the state current.
// When it is told to lead, it gives the journal and the state to a Leader, and it follows again
// when that term is over. It sends each request to the role that it has, and keeps the one list of
// the replica's problems. An Election or the user decides when it leads.
//
// An Engine (LeaderConfig::is_engine) skips the following: its Leader loads the state, and stays
// after the term, so that each later request gets the reason why the term has ended.
//
// Owns:      the state, and the role that it is in.
// Threads:   the event loop's.
// Errors:    a standby that cannot read the journal tries again for ever, and status() says why.
//            When apply() threw it does not lead, unless it may still get past that transaction.
// Invariant: one role at a time. The state holds committed transactions only, so no role has to
//            take anything back.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/turns.h"
#include "library/roles/health_watch.h"
#include "library/roles/latest_reads.h"
#include "library/roles/leader.h"
#include "library/roles/role_teller.h"
#include "library/roles/standby.h"
#include "library/roles/state_checks.h"
#include "library/state/apply/live_state.h"
#include "library/state/published_view.h"
#include "library/state/submit/submit_queue.h"
#include "library/state/view_publisher.h"

namespace varve {

// What is wrong with a replica.
struct ReplicaProblem {
  // Each effect includes the ones before it.
  enum class Effect : std::uint8_t {
    kNone,     // the replica mends it when it leads
    kBehind,   // other replicas must not count on this one, but it may still try to lead
    kStopped,  // it cannot lead, and its state does not advance
    kWrong,    // its state differs from that of the log, so no view may show it
  };

  Effect effect = Effect::kNone;
  Error why;
};

class ReplicaCore final : public LeaderOwner {
 public:
  // All references outlive it.
  ReplicaCore(Seams seams, JournalOpener opener, LeaderConfig config, StateMachine& machine,
              SubmitQueue& queue, PublishedView& published, RoleEvents events);
  // An image under way uses the directory, which is destroyed before the checks.
  ~ReplicaCore() noexcept(false) { checks_.stop(); }

  // Brings the state to the end of what is known to be committed.
  Task<Result<void>> load();
  // Follows the journal from now on, whenever it does not lead.
  void begin_following(MembersAhead ahead);
  // The other replicas are at these links, which know this one as `id`. The links outlive each
  // later call.
  void meet_at(ReplicaLinks& links, Uuid id);
  // Returns the epoch of the new term. It first waits until the user has stopped the work of the
  // last term. `force`: see WriterClaim.
  Task<Result<Epoch>> lead(bool force = true, Caller caller = Caller::kOther);
  // Commits what was submitted, and follows.
  Task<Result<void>> step_down() {
    return give_up_reign(Error(ErrorCode::kNotActive, "this replica was told to step down"));
  }
  // The same, but the election counts it as this replica's fault.
  Task<Result<void>> resign(const std::string& why) {
    return give_up_reign(Error(ErrorCode::kRefused, "this replica has resigned: " + why));
  }

  // The epoch of its term; nullopt: it does not lead.
  std::optional<Epoch> reign() const;
  bool has_leader_lease() const;
  void set_call_load(std::function<CallLoad()> calls, std::function<std::string_view()> cause) {
    calls_ = std::move(calls);
    wait_cause_ = std::move(cause);
  }
  // See wire::Readiness for these two.
  std::string wait_cause() const override { return std::string(wait_cause_ ? wait_cause_() : ""); }
  std::string lease_delay() const { return reign() ? leader_->lease_delay() : ""; }
  std::optional<Error> problem_of_timers() const {
    return reign() ? leader_->problem_of_timers() : std::nullopt;
  }
  bool is_engine() const { return config_.is_engine; }
  RoleTeller& teller() { return teller_; }
  StateRescue& rescue() { return *rescue_; }
  // The worst problem of this replica. Its status, its reads and the elections all ask this.
  std::optional<ReplicaProblem> problem() const;
  // Why it cannot lead: it is closed, or its problem is at least kStopped.
  std::optional<Error> unfit() const;
  // Another replica is more likely to lead well: this one waits for a skip, or dissents.
  bool should_lead_last() const {
    return state_.dissent() || (state_.failure() && !state_.may_skip_failure());
  }
  // Why it does not follow the journal now. It may still try to lead.
  std::optional<Error> trouble() const;
  // True for a standby whose state does not advance, and is not expected to do so at once.
  bool stands_still() const;
  // See Leader::hear(). Precondition: this replica leads.
  void hear_as_leader(const std::vector<wire::ReplicaInfo>& others) { leader_->hear(others); }
  // See Standby::watch(). Logs a warning when the standby stalls.
  void watch_following(const std::vector<wire::ReplicaInfo>& others,
                       std::chrono::nanoseconds stall_time);
  TxId applied() const { return state_.applied(); }
  // See LiveState.
  TxId confirmed() const { return state_.confirmed(); }
  bool is_loading() const { return state_.is_forgotten(); }
  // Resolves when a frame was applied, or another state was loaded.
  kj::Promise<void> when_applied() { return applied_.wait(); }
  // Of the journal, since load().
  Uuid namespace_id() const { return namespace_id_; }
  const std::shared_ptr<ChangeRing>& changes() const { return state_.changes(); }
  const ClientTable& clients() const { return state_.clients(); }
  TxId suspect() const { return state_.suspect(); }
  const std::shared_ptr<const SubmissionGate>& gate() const { return state_.program().gate(); }
  wire::ProgramInfo program() const;
  const ApplyCost& apply_cost() const { return state_.cost(); }
  std::vector<BackgroundWork> background() const;
  const wire::ReplicaHealth& health() const { return health_.health(); }
  void note_client_problem(std::string problem) { health_.note_client_problem(std::move(problem)); }
  // Precondition: load() has succeeded, and nothing came after it.
  OpenedJournal& opened() { return standby_.opened(); }
  // A standby names the leader and its address when it refuses a submission. `who` may be empty.
  void name_active(std::string who);
  // The replicas exchange the digests of their states, and compare them (R42).
  wire::CheckedState checked() const;
  void compare_with(const std::vector<wire::ReplicaInfo>& others);

  // A txid that is applied; a view that has it shows everything that was acknowledged before the
  // call, or before `on_asking` is called. kBusy: not within this time, or it is unfit.
  kj::Promise<Result<TxId>> latest(std::chrono::nanoseconds within,
                                   std::function<void()> on_asking = {});
  // For a leader's call that latest() keeps waiting for apply(): an applied txid that covers all
  // acknowledged transactions (Q7). It may never resolve.
  Task<Result<TxId>> acknowledged_if_behind();
  // Gives readers the state as it is now.
  void publish_view() override { views_.publish(); }
  bool has_viewers() const override { return !config_.is_engine && views_.is_followed(); }
  // False for a moment while the leader waits for the record of its own skip.
  bool is_readable() const { return state_.is_readable(); }
  // These three are ViewPublisher's.
  void follow_views() { views_.follow(); }
  bool shows(TxId txid) { return views_.shows(txid); }
  std::optional<View> view_with(TxId txid) { return views_.view_with(txid); }

  // The submit queue has something.
  void pump();
  // These are the Leader's. A standby answers outcome() itself, and refuses the other requests.
  kj::Promise<Result<TxId>> checkpoint();
  kj::Promise<Result<std::string>> finalize_upgrade(bool force);
  kj::Promise<Result<Outcome>> outcome(Ticket ticket);
  kj::Promise<Result<void>> advance_timers(std::chrono::nanoseconds by);
  Status status() const;
  // Calls `read` when the state machine may be looked at: at once, unless an image is being loaded.
  kj::Promise<void> inspect(std::function<void()> read);
  // Answers all that was submitted, and closes the journal. Precondition: the queue is closed.
  // `leave` tells the other replicas that this one has gone. It is called before the check of the
  // next start (protocol R140), so that a failover does not wait for that check.
  Task<Result<void>> close(std::function<kj::Promise<void>()> leave = nullptr);
  // See Leader's.
  kj::Promise<Result<std::string>> checkpoint_on_order();

  // LeaderOwner
  std::vector<wire::ReplicaInfo> others() const override;
  std::chrono::nanoseconds election_timeout() const override {
    return links_ == nullptr ? std::chrono::nanoseconds(0) : links_->lease();
  }
  CallLoad call_load() const override { return calls_ ? calls_() : CallLoad(); }
  std::optional<KnownReplicas> replicas_of_last_day() const override;
  std::shared_ptr<const void> on_claim(WriterClaim& claim) override {
    return links_ == nullptr ? nullptr : links_->stand(claim);
  }
  kj::Promise<Result<void>> confirm_state() override { return checks_.confirm(); }
  void on_mark(FrozenState&& state, HostImages& images) override;

 private:
  kj::Promise<Result<LogPosition>> newest_end();
  Task<void> follow_anew();
  Task<void> report_lack_of_memory();
  std::optional<Error> why_state_is_wrong() const;
  bool is_stalled() const;
  bool awaits_skip() const;
  void follow();
  void publish_unless_engine();
  Task<Result<Epoch>> begin_reign(bool force);
  kj::Promise<Result<void>> stand_until_closed(bool force);
  Task<Result<void>> stand(bool force);
  Task<Result<void>> until_given_up();
  Error standby_refusal() const;
  bool is_caused_by_others(ErrorCode code) const;
  HealthWatch::Facts facts_for_health();
  void note_failure_to_lead(const Error& why);
  Task<void> watch_reign();
  Task<Result<void>> give_up_reign(Error why);
  Task<Result<void>> end_reign(Error why);

  Seams seams_;
  const LeaderConfig config_;
  Signal applied_;
  LiveState state_;
  const std::shared_ptr<StateRescue> rescue_;
  StateChecks checks_;
  ViewPublisher views_;
  LatestReads latest_reads_;
  SubmitQueue& queue_;
  RoleTeller teller_;
  std::chrono::nanoseconds stall_time_{0};
  Uuid namespace_id_;
  ReplicaLinks* links_ = nullptr;  // null: replicas do not meet at this journal
  Uuid id_;
  std::function<CallLoad()> calls_;
  std::function<std::string_view()> wait_cause_;

  Turns roles_;  // held while the role changes, and while the state is being loaded
  Standby standby_;
  kj::Own<Leader> leader_;
  std::string active_;              // who leads, as far as is known
  bool makes_checkpoints_ = false;  // when it leads; since load()
  bool closed_ = false;
  Signal closing_;
  // Why the journal has ended the last term, or the last attempt to lead. A newer term outdates it.
  std::optional<Error> failure_to_lead_;
  Epoch failed_in_;
  HealthWatch health_{seams_, config_.meter, [this] { return facts_for_health(); }};
  kj::Promise<void> reports_ = nullptr;
  kj::Promise<void> reign_ = nullptr;  // waits for the end of the term
  kj::Promise<void> anew_ = nullptr;   // follows again with a new state; destroyed first
};

}  // namespace varve
