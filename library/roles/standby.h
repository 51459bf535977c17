// The role of a replica that does not lead. The standby opens the journal, loads an image and the
// log after it, and then applies each committed frame. After an error the standby opens the journal
// again, and continues with the state that it has. After a failure of apply() it tries the
// transaction again, or loads a newer image. When the replica campaigns, the leader takes the open
// journal.
//
// Owns:      the open journal and its images, while no leader has them.
// Threads:   the event loop's.
// Errors:    the standby tries again for ever, and problem() says why it does not follow now.
// Invariant: a follower exists only while the standby has the open journal.
#pragma once

#include <kj/async.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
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
    CHECK(readable_ <= furthest_, readable_.value, furthest_.value);
    is_stalled_ = is_stalled_ || waiting_->is_over();
  }

  bool is_stalled_at(TxId applied) const { return is_stalled_ && applied == applied_; }

 private:
  // Updates readable_ from the reports of the other replicas. The highest txid that they have
  // applied does not count yet. If the writer has died, this standby may be unable to read that
  // txid until the next writer confirms the commit. So a txid counts only after some replica has
  // reported a higher one.
  void hear(const std::vector<wire::ReplicaInfo>& others) {
    TxId furthest;
    for (const wire::ReplicaInfo& other : others)
      if (other.role != wire::ReplicaRole::kUnfit) furthest = std::max(furthest, other.applied);
    if (furthest != furthest_) readable_ = std::min(furthest_, furthest);
    furthest_ = furthest;
  }

  const Clock& clock_;
  TxId applied_;                     // the standby's txid at the last call of look()
  TxId furthest_;                    // the highest txid that an eligible replica has reported
  TxId readable_;                    // the txid that this standby should be able to reach
  std::optional<Patience> waiting_;  // runs while the standby is behind and stays at applied_
  bool is_stalled_ = false;          // waiting_ has run out
};

// Starts a task that nobody waits for. Dropping the returned promise cancels the task.
kj::Promise<void> run_eagerly(kj::Promise<void> task);

class Standby {
 public:
  // The objects that the standby and the leader of one replica share. Each must outlive the
  // standby.
  struct Shared {
    const LeaderConfig& config;
    const LeaderOwner& owner;
    LiveState& state;
    StateRescue& rescue;
    StateChecks& checks;
    ViewPublisher& views;
    Turns& roles;  // a mutex, held while the role changes or the state loads
  };

  Standby(Seams seams, JournalOpener opener, const Shared& shared);

  // Opens the journal, and brings the state to the txid that is known to be committed. The call
  // also succeeds when apply() has thrown and the standby must wait for a skip record.
  // Precondition: the caller holds `roles`.
  Task<Result<void>> prepare();
  // Sets the function that names the nodes whose logs reach beyond a given txid. From the next
  // follow() on, the standby uses that function to switch from a node that lags to a node that is
  // ahead.
  void set_members_ahead(MembersAhead ahead) { ahead_ = std::move(ahead); }
  // Follows the journal until stop().
  void follow() { following_ = run_eagerly(keep_following()); }
  // Stops following between two frames. Precondition: the caller holds `roles`, or the replica is
  // closing.
  Task<void> stop();
  // Gives the open journal to a leader. Precondition: prepare() has succeeded after stop().
  OpenedJournal hand_over();
  // Clears problem(). Call when the replica leads, because the last failure to follow is outdated
  // then.
  void forget_problem() { problem_.reset(); }
  // Closes the journal, if it is open.
  Task<Result<void>> close();

  // Opens the journal a second time, for the caller's own use. The standby does not keep the
  // result.
  Task<Result<OpenedJournal>> open_apart() const { return open_(); }

  // The open journal and its images. The journal is null while a leader has it, and while it cannot
  // be opened.
  OpenedJournal& opened() { return opened_; }
  const OpenedJournal& opened() const { return opened_; }
  const std::optional<Error>& problem() const { return problem_; }
  // Describes the progress of a load of the state that has run for a second or more. The text is
  // empty at all other times.
  const std::string& load_progress() const { return load_progress_; }

  // Notes whether the state has advanced. After `stall_time` without progress, while more is
  // committed, the standby is stalled (R90, R91).
  void watch(const std::vector<wire::ReplicaInfo>& others, std::chrono::nanoseconds stall_time);
  bool is_stalled() const { return watch_.is_stalled_at(reached()); }
  bool members_are_ahead() const { return ahead_ && !ahead_(state_.applied()).empty(); }

  // outcome() asks the open journal whether the transaction of `ticket` was committed. newest_end()
  // asks where the log ends now.
  // Errors: kBusy: the journal is not open, or the role has changed.
  kj::Promise<Result<Outcome>> outcome(Ticket ticket);
  kj::Promise<Result<LogPosition>> newest_end();
  // Fills in the txids of the state, and the size of the log.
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
  const JournalOpener open_;  // opens the journal
  const LeaderConfig& config_;
  const LeaderOwner& owner_;
  LiveState& state_;
  StateRescue& rescue_;
  StateChecks& checks_;
  ViewPublisher& views_;
  Turns& roles_;

  StallDetector watch_;   // notices when the standby stops making progress
  TxId committed_;        // the highest committed txid that the journal has reported
  MembersAhead ahead_;    // names the nodes with longer logs; may be empty
  OpenedJournal opened_;  // the open journal and its images
  // Applies the committed frames; null while not following.
  kj::Own<StateFollower> follower_;
  std::optional<Error> problem_;  // why the standby does not follow now
  std::string said_;              // the text of the problem that was logged last
  std::string load_progress_;     // describes a slow load; otherwise empty
  // Cancels the requests to the journal when the standby gives the journal up.
  kj::Canceler asked_;
  // The task keep_following(). This field is the last, so that it is destroyed first.
  kj::Promise<void> following_ = nullptr;
};

}  // namespace varve
