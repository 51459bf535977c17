// One process's dealings with the arbiter of a pair: protocol R54 and R64. Its links, its
// candidates and its writers share it.
//
// Owns:    all calls to the store. They go on when the caller has left, so nobody waits for a store
//          that hangs. The regular looks keep the store's client connected.
// Threads: the event loop's.
// Errors:  view() has the last one, and each cause is logged once.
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
#include "journal/quorum/ballot_box.h"
#include "journal/quorum/pair_rule.h"
#include "store/store_fitness.h"
#include "varve/engine.h"

namespace varve {

inline constexpr std::chrono::seconds kBallotLook{10};

// Reads Options::arbiter. Errors: kInvalidArgument.
Result<StoreAddress> parse_arbiter_address(std::string_view text);

class Arbiter {
 public:
  Arbiter(Seams seams, JournalIdentity journal, StoreAddress address);
  ~Arbiter() noexcept {}
  KJ_DISALLOW_COPY(Arbiter);

  // From now on it looks at the ballot of this configuration, or only whether the store answers.
  void follow(const Configuration& configuration);
  // The same for a writer, which knows better than the nodes, until end_of_reign().
  void follow_writer(const Configuration& configuration);
  void end_of_reign();

  const wire::ArbiterView& view() const { return view_; }
  // When the last regular look began that the store has answered.
  std::chrono::nanoseconds looked_at() const { return looked_at_; }
  std::vector<std::string> store_problems() const { return fitness_.problems(); }
  bool is_store_checked() const { return fitness_.is_checked(); }
  // The last one that ask_for() has got.
  const BallotVerdict& verdict() const { return verdict_; }
  // Resolves when view() or verdict() has changed, or a request may be made again.
  kj::Promise<void> when_news() { return news_.wait(); }

  // Begins to ask for a verdict for that disk, unless it asks already or has no hope.
  // Precondition: the disk has stored a record that lets it win (R57).
  void ask_for(const Configuration& configuration, Uuid disk);
  // The id of a new ballot for the voters of that pair. It takes two seconds at most.
  kj::Promise<Result<Uuid>> make_ballot(const Configuration& pair, Epoch epoch);
  // Removes the ballots of that epoch and of older ones, except the writer's; once for each record.
  // Precondition: the writer of that epoch has committed its configuration, which is that record.
  void remove_spent(Epoch epoch, TxId record);
  // Why the writer names no ballot, for view(); empty: there is no reason.
  void set_obstacle(std::string obstacle);

 private:
  Ballot ballot_of(const Configuration& configuration, Uuid id) const;
  const Ballot& followed() const { return of_writer_ ? *of_writer_ : of_nodes_; }
  void note_followed(const Ballot& before);
  Task<Result<void>> open();
  Task<Result<void>> check();
  Task<void> watch();
  Task<Result<BallotFinding>> look_at(Ballot ballot);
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
  kj::Own<AsyncStore> store_;  // null until it is open
  bool is_checked_ = false;    // since the last error
  StoreFitness fitness_{seams_, address_};
  Ballot of_nodes_;
  std::optional<Ballot> of_writer_;
  std::chrono::nanoseconds looked_at_{0};
  bool watches_ = false;
  bool look_is_due_ = false;
  std::optional<TxId> swept_at_;            // for the configuration of this record
  bool sweep_failed_ = false;               // it is made again after the next look
  Uuid unnamed_;                            // the newest ballot of make(), until a record names it
  std::set<std::pair<Uuid, Uuid>> asking_;  // ballots and disks
  std::string obstacle_;
  wire::ArbiterView view_;
  RecurringFailure failure_;  // of the calls
  BallotVerdict verdict_;
  Signal hurry_;
  Signal news_;
  Tasks tasks_;  // destroyed first
};

// For a user's Status. `committed`: as far as it is known. `arbiter` may be null.
Status::Copies copies_of(const Configuration& configuration, TxId committed,
                         const Arbiter* arbiter);

}  // namespace varve
