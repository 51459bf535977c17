// One replica on its event loop. It follows the journal and keeps the state hot; it leads when it
// is told to, and follows again when that reign is over.
//
// Owns:      the state, and the role that it is in.
// Threads:   the event loop's.
// Errors:    a standby that cannot read the journal tries again for ever, and status() says why.
//            When apply() threw it does not lead, unless LeaderConfig::skip names that transaction.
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
#include "ha/engine_core.h"
#include "ha/following_watch.h"
#include "ha/latest_reads.h"
#include "ha/leader.h"
#include "ha/role_teller.h"
#include "ha/state/live_state.h"
#include "ha/state/published_view.h"
#include "ha/state/submit_queue.h"
#include "ha/state/unlogged_state.h"
#include "ha/state/view_publisher.h"
#include "ha/state_checks.h"
#include "ha/state_follower.h"
#include "journal/open/opened_journal.h"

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

class ReplicaCore final : public EngineCore {
 public:
  // All references outlive it.
  ReplicaCore(Seams seams, JournalOpener opener, LeaderConfig config, StateMachine& machine,
              SubmitQueue& queue, PublishedView& published, RoleEvents events);
  // An image under way uses the directory, which is destroyed before the checks.
  ~ReplicaCore() noexcept(false) override { checks_.stop(); }

  // Brings the state to the end of what is known to be committed.
  Task<Result<void>> load();
  // Follows the journal from now on, whenever it does not lead.
  void begin_following(MembersAhead ahead);
  // The epoch of the reign, which has begun when this resolves. `force`: see WriterClaim. It
  // waits until the user has stopped the work of the last reign.
  Task<Result<Epoch>> lead(bool force = true, Caller caller = Caller::kOther);
  // Commits what was submitted, and follows.
  Task<Result<void>> step_down() {
    return give_up_reign(Error(ErrorCode::kNotActive, "this replica was told to step down"));
  }
  // The same, but the election counts it as this replica's fault.
  Task<Result<void>> resign(const std::string& why) {
    return give_up_reign(Error(ErrorCode::kRefused, "this replica has resigned: " + why));
  }

  // The epoch of its reign; nullopt: it does not lead.
  std::optional<Epoch> reign() const;
  RoleTeller& teller() { return teller_; }
  // The worst problem of this replica. Its status, its reads and the elections all ask this.
  std::optional<ReplicaProblem> problem() const;
  // Why it cannot lead: it is closed, or its problem is at least kStopped.
  std::optional<Error> unfit() const;
  // Why it does not follow the journal now. It may still try to lead.
  std::optional<Error> trouble() const;
  // Looks whether it gets on; after `stall_time` without progress it does not (protocol R90, R91).
  void watch_following(const std::vector<wire::ReplicaInfo>& others,
                       std::chrono::nanoseconds stall_time);
  TxId applied() const { return state_.applied(); }
  // Resolves when a frame was applied, or another state was loaded.
  kj::Promise<void> when_applied() { return applied_.wait(); }
  // Of the journal, since load().
  Uuid namespace_id() const { return namespace_id_; }
  const ClientTable& clients() const { return state_.clients(); }
  TxId suspect() const { return state_.suspect(); }
  wire::ProgramInfo program() const { return info_of(state_.program()); }
  std::vector<BackgroundWork> background() const;
  // Precondition: load() has succeeded, and nothing came after it.
  OpenedJournal& opened() { return opened_; }
  // What a standby tells those who submit to it: which replica leads, and where. May be empty.
  void name_active(std::string who);
  // The digest of its state, for the others; and theirs.
  wire::CheckedState checked() const;
  void compare_with(const std::vector<wire::ReplicaInfo>& others);

  // A txid that is applied; a view that has it shows everything that was acknowledged before the
  // call, or before `on_asking` is called. kBusy: not within this time, or it is unfit.
  kj::Promise<Result<TxId>> latest(std::chrono::nanoseconds within,
                                   std::function<void()> on_asking = {});
  // Gives readers the state as it is now.
  void publish_view() { views_.publish(); }
  // These three are ViewPublisher's.
  void follow_views() { views_.follow(); }
  bool shows(TxId txid) { return views_.shows(txid); }
  std::optional<View> view_with(TxId txid) { return views_.view_with(txid); }

  void pump() override;
  kj::Promise<Result<TxId>> checkpoint() override;
  // See Leader's.
  kj::Promise<Result<std::string>> checkpoint_on_order();
  kj::Promise<Result<std::string>> finalize_upgrade(bool force) override;
  kj::Promise<Result<Outcome>> outcome(Ticket ticket) override;
  Status status() const override;
  kj::Promise<void> inspect(std::function<void()> read) override;
  Task<Result<void>> close() override;

 private:
  kj::Promise<Result<LogPosition>> newest_end();
  Task<Result<void>> prepare();
  Task<void> report_load();
  void follow();
  Task<void> keep_following();
  Task<Result<void>> follow_once();
  Task<Result<void>> stop_at_loss();
  Task<void> stop_following();
  Task<void> follow_anew();
  Task<Result<void>> forget_doubted_state();
  void note(const Error& problem);
  std::optional<Error> why_state_is_wrong() const;
  bool is_stalled() const;
  bool members_are_ahead() const;
  void forget_journal();
  Task<Result<Epoch>> begin_reign(bool force);
  kj::Promise<Result<void>> stand_until_closed(bool force);
  Task<Result<void>> stand(bool force);
  Task<Result<void>> until_given_up();
  Error standby_refusal() const;
  bool is_caused_by_others(ErrorCode code) const;
  Task<void> watch_reign();
  Task<Result<void>> give_up_reign(Error why);
  Task<Result<void>> end_reign(Error why);

  Seams seams_;
  const JournalOpener open_;
  const LeaderConfig config_;
  Signal applied_;
  LiveState state_;
  UnloggedKeeper unlogged_;
  const std::shared_ptr<StateRescue> rescue_;
  StateChecks checks_;
  ViewPublisher views_;
  LatestReads latest_reads_;
  SubmitQueue& queue_;
  RoleTeller teller_;
  FollowingWatch watch_;
  TxId committed_;  // as the journal has shown it last
  std::chrono::nanoseconds stall_time_{0};
  MembersAhead ahead_;
  Uuid namespace_id_;

  Turns roles_;           // held while the role changes, and while the state is being loaded
  OpenedJournal opened_;  // of a standby; null while a leader has it, or it cannot be read
  kj::Own<StateFollower> follower_;
  kj::Own<Leader> leader_;
  std::optional<Error> problem_;    // why the journal cannot be followed now
  std::string load_progress_;       // of a load that has taken a second or more
  std::string said_;                // of that, last
  std::string active_;              // who leads, as far as is known
  bool makes_checkpoints_ = false;  // when it leads; since load()
  bool closed_ = false;
  Signal closing_;
  kj::Canceler asked_;                     // of a standby's journal
  kj::Promise<void> reign_ = nullptr;      // waits for its end
  kj::Promise<void> anew_ = nullptr;       // begins to follow with a state that is made anew
  kj::Promise<void> following_ = nullptr;  // destroyed first
};

}  // namespace varve
