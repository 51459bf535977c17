// One process's client of the arbiter: the store that decides which voter of a pair continues alone
// (ballot_box.h). The process's election links, candidates and writers share one Arbiter. A
// background task reads the current ballot every 10 s, or every second after a problem (R64), and
// publishes the result as view(). ask_for() requests a verdict in the background. A writer also
// creates ballots here, each under a new id (R54), and removes the obsolete ones.
//
// Owns:      all calls to the store. A call continues after its caller has gone, so no caller waits
//            for a store that hangs. The polling keeps the store's client connected.
// Threads:   the event loop's.
// Errors:    view() has the last error, and each cause is logged once.
// Invariant: a ballot has at most one winner. At most one request for a verdict is in flight for
//            the same ballot and the same voter.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/recurring_failure.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_identity.h"
#include "journal/quorum/election/ballot_box.h"
#include "journal/quorum/rules/pair_rule.h"
#include "store/store_fitness.h"
#include "varve/engine.h"

namespace varve {

// The time between two polls of a ballot while the arbiter is healthy.
inline constexpr std::chrono::seconds kBallotLook{10};

// Parses the text of Options::arbiter. Errors: kInvalidArgument.
Result<StoreAddress> parse_arbiter_address(std::string_view text);

class Arbiter {
 public:
  Arbiter(Seams seams, JournalIdentity journal, StoreAddress address);
  ~Arbiter() noexcept {}
  KJ_DISALLOW_COPY(Arbiter);

  // From now on, polls the ballot of this configuration. If the configuration has no ballot, the
  // poll only checks that the store answers.
  void follow(const Configuration& configuration);
  // As follow(), but for the configuration of this process's writer. The writer's configuration may
  // be newer than the configuration that the nodes report. So the arbiter polls the writer's ballot
  // until the writer calls end_of_reign(), at the end of its term.
  void follow_writer(const Configuration& configuration);
  void end_of_reign();

  const wire::ArbiterView& view() const { return view_; }
  // The start time of the last poll that the store answered.
  std::chrono::nanoseconds looked_at() const { return looked_at_; }
  std::vector<std::string> store_problems() const { return fitness_.problems(); }
  bool is_store_checked() const { return fitness_.is_checked(); }
  // The last verdict that ask_for() has won.
  const BallotVerdict& verdict() const { return verdict_; }
  // Resolves when view() or verdict() may have changed. Also resolves when the caller may retry
  // ask_for(): a request blocks its own repetition until 100 ms after it has ended.
  kj::Promise<void> when_changed() { return changed_.wait(); }

  // Asks the arbiter in the background to let the voter with `disk` continue alone. The call does
  // nothing if this process has already won the ballot, if the same request is in flight or ended
  // less than 100 ms ago, or if view() shows that the voter cannot win.
  // Precondition: that voter has stored the configuration record that names the ballot (R57).
  void ask_for(const Configuration& configuration, Uuid disk);
  // Creates a ballot for the voters of `pair`, and returns its id. Fails after two seconds.
  kj::Promise<Result<Uuid>> make_ballot(const Configuration& pair, Epoch epoch);
  // Removes the obsolete ballots from the store: those that writers up to `epoch` have created,
  // except the ballots that the current writer uses. `record` is the txid of the writer's
  // configuration record, and a second call with the same txid does nothing.
  // Precondition: that record is committed.
  void remove_spent(Epoch epoch, TxId record);

 private:
  Ballot ballot_of(const Configuration& configuration, Uuid id) const;
  const Ballot& followed() const { return of_writer_ ? *of_writer_ : of_nodes_; }
  void note_followed(const Ballot& before);
  Task<Result<void>> open();
  Task<Result<void>> check();
  Task<void> watch();
  Task<Result<BallotFinding>> look_at(Ballot ballot);
  Task<Result<BallotFinding>> earlier_verdict(Ballot ballot, Error refusal);
  Task<void> sweep(Epoch epoch);
  Task<void> ask(Ballot ballot, Uuid disk);
  Task<Result<BallotFinding>> decide(Ballot ballot, Uuid disk);
  Task<Result<void>> create_with_single_requests(Ballot ballot);
  Task<Result<Uuid>> make(Ballot ballot);
  kj::Promise<void> note_when_late(const Ballot& ballot);
  void note(const Ballot& ballot, const Result<BallotFinding>& found);
  std::string problem_of(const Ballot& ballot, const BallotFinding& found) const;

  Seams seams_;
  const JournalIdentity journal_;
  const StoreAddress address_;
  kj::Own<AsyncStore> store_;  // null until open() has succeeded
  bool is_checked_ = false;    // the store has passed check() since the last error
  // Tests whether the store is safe enough to decide ballots.
  StoreFitness fitness_{seams_, address_};
  Ballot of_nodes_;  // the ballot of the configuration that the nodes report
  // The ballot of the configuration of this process's writer; nullopt: the process has no writer.
  std::optional<Ballot> of_writer_;
  std::chrono::nanoseconds looked_at_{0};  // when the last successful poll began
  bool watches_ = false;                   // the polling task, watch(), has been started
  bool look_is_due_ = false;               // the next poll begins without a pause
  // The txid of the configuration record for which sweep() has last run.
  std::optional<TxId> swept_at_;
  bool sweep_failed_ = false;  // sweep() must run again after the next poll
  // The newest ballot that this process has created; nil once the writer's configuration names it.
  // sweep() must keep this ballot, because the writer may be about to append a record that names
  // it.
  Uuid unnamed_;
  // The requests for a verdict that are in flight, as pairs of a ballot and a disk.
  std::set<std::pair<Uuid, Uuid>> asking_;
  wire::ArbiterView view_;  // what the last poll or request has found
  // Remembers the store's last error, so that the log names each cause once.
  RecurringFailure failure_;
  BallotVerdict verdict_;  // the last ballot that this process has won
  Signal hurry_;           // ends the pause between two polls
  Signal changed_;         // wakes the callers of when_changed()
  Tasks tasks_;            // destroyed first
};

// Fills in Status::copies. `committed`: the highest txid known to be committed. `arbiter` may be
// null.
Status::Copies copies_of(const Configuration& configuration, TxId committed,
                         const Arbiter* arbiter);

}  // namespace varve
