// The role of a replica that does not lead. It opens the journal, loads an image and the log behind
// it, and then applies each committed frame. After a failure it opens the journal anew, and goes on
// with the state that it has. After a failure of apply() it tries again, or loads a newer image.
// When the replica campaigns, the leader takes the open journal.
//
// Owns:    the open journal and its images, while no leader has them.
// Threads: the event loop's.
// Errors:  it tries again for ever, and problem() says why it does not follow now.
#pragma once

#include <kj/async.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/patience.h"
#include "base/turns.h"
#include "journal/open/opened_journal.h"
#include "journal/wire/wire.h"
#include "library/roles/leader_config.h"
#include "library/roles/state_checks.h"
#include "library/roles/state_follower.h"
#include "library/state/view_publisher.h"

namespace varve {

// Detects a stalled standby: one that knows of committed transactions, and has applied none for
// `stall_time` (protocol R90). The standby knows of such transactions from its journal, or from the
// progress of the other replicas. A timer runs while the standby is behind, and any progress resets
// it.
class StallDetector {
 public:
  explicit StallDetector(const Clock& clock) : clock_(clock) {}

  // Call several times per `stall_time`. `journal_has_more`: the journal has reported committed
  // transactions above `applied`.
  void look(TxId applied, bool journal_has_more, const std::vector<wire::ReplicaInfo>& others,
            std::chrono::nanoseconds stall_time) {
    hear(others);
    const bool is_behind = journal_has_more || readable_ > applied;
    if (!is_behind || applied != applied_) {
      waiting_.reset();
      is_stalled_ = false;
    }
    applied_ = applied;
    if (!is_behind) return;
    if (!waiting_) waiting_.emplace(clock_, stall_time);
    is_stalled_ = is_stalled_ || waiting_->is_over();
  }

  bool is_stalled_at(TxId applied) const { return is_stalled_ && applied == applied_; }

 private:
  // Updates readable_, the txid that this standby should be able to reach. The last transactions of
  // a dead writer may stay unreadable until the next writer confirms that they are committed. So a
  // txid counts only when the furthest replica has advanced beyond it.
  void hear(const std::vector<wire::ReplicaInfo>& others) {
    TxId furthest;
    for (const wire::ReplicaInfo& other : others)
      if (other.role != wire::ReplicaRole::kUnfit) furthest = std::max(furthest, other.applied);
    if (furthest != furthest_) readable_ = std::min(furthest_, furthest);
    furthest_ = furthest;
  }

  const Clock& clock_;
  TxId applied_;
  TxId furthest_;
  TxId readable_;
  std::optional<Patience> waiting_;  // runs while the standby is behind and stays at applied_
  bool is_stalled_ = false;
};

// Starts a task that nobody waits for. Dropping the result cancels it.
kj::Promise<void> run_eagerly(kj::Promise<void> task);

class Standby {
 public:
  // What the two roles of a replica share. All of it outlives the standby.
  struct Shared {
    const LeaderConfig& config;
    const LeaderOwner& owner;
    LiveState& state;
    StateRescue& rescue;
    StateChecks& checks;
    ViewPublisher& views;
    Turns& roles;  // held while the role changes, and while the state is being loaded
  };

  Standby(Seams seams, JournalOpener opener, const Shared& shared);

  // Opens the journal, and brings the state to what is known to be committed. It also succeeds when
  // apply() has thrown, and only a record in the log can help. Precondition: `roles` is held.
  Task<Result<void>> prepare();
  // `ahead` names the nodes that have more than a txid, for all later calls of follow().
  void set_members_ahead(MembersAhead ahead) { ahead_ = std::move(ahead); }
  // Follows the journal until stop().
  void follow() { following_ = run_eagerly(keep_following()); }
  // Stops between two frames. Precondition: `roles` is held, or the replica is closing.
  Task<void> stop();
  // Gives the open journal to a leader. Precondition: prepare() has succeeded after stop().
  OpenedJournal hand_over();
  // The replica leads now, so the last failure to follow is outdated.
  void forget_problem() { problem_.reset(); }
  // Closes the journal, if it is open.
  Task<Result<void>> close();

  // Opens the journal for another use. The role does not keep the result.
  Task<Result<OpenedJournal>> open_apart() const { return open_(); }

  // Its journal is null while a leader has it, and while it cannot be read.
  OpenedJournal& opened() { return opened_; }
  const OpenedJournal& opened() const { return opened_; }
  const std::optional<Error>& problem() const { return problem_; }
  // How far a load is that has taken a second or more; empty: there is none.
  const std::string& load_progress() const { return load_progress_; }

  // Notes whether the state has advanced. After `stall_time` without progress, while more is
  // committed, the standby is stalled (R90, R91).
  void watch(const std::vector<wire::ReplicaInfo>& others, std::chrono::nanoseconds stall_time);
  bool is_stalled() const { return watch_.is_stalled_at(reached()); }
  bool members_are_ahead() const { return ahead_ && !ahead_(state_.applied()).empty(); }

  // As Journal's. Errors: kBusy: the journal is not open, or the role has changed.
  kj::Promise<Result<Outcome>> outcome(Ticket ticket);
  kj::Promise<Result<LogPosition>> newest_end();
  // Fills in how far the state and the log are.
  void report(Status& status) const;

 private:
  Task<void> keep_following();
  Task<Result<void>> follow_once();
  Task<Result<void>> stop_at_loss();
  Task<Result<void>> until_healed();
  Task<Result<void>> replace_purged_state();
  TxId reached() const;
  Task<void> report_load();
  Task<Result<void>> forget_doubted_state();
  void note(const Error& problem);
  void forget_journal();

  Seams seams_;
  const JournalOpener open_;
  const LeaderConfig& config_;
  const LeaderOwner& owner_;
  LiveState& state_;
  StateRescue& rescue_;
  StateChecks& checks_;
  ViewPublisher& views_;
  Turns& roles_;

  StallDetector watch_;
  TxId committed_;  // as the journal has shown it last
  MembersAhead ahead_;
  OpenedJournal opened_;
  kj::Own<StateFollower> follower_;
  std::optional<Error> problem_;
  std::string said_;  // the problem that was logged last
  std::string load_progress_;
  kj::Canceler asked_;                     // requests to the journal
  kj::Promise<void> following_ = nullptr;  // destroyed first
};

}  // namespace varve
