// The writer's side of a pair with an arbiter. Every 50 ms the keeper compares the progress of the
// two voters. When one voter keeps up and the other is unreachable, the keeper asks the arbiter to
// let the first voter continue alone (R58). The keeper also appends the configuration records that
// apply a verdict, replace a missing ballot, or give a pair its first ballot (R64). The first
// ballot is added only when the releases of all members and replicas understand ballots (R66).
//
// Threads: the event loop's.
// Times:   a lag counts only the time in which this process runs. So a writer that was suspended
//          does not conclude that a voter is unreachable.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/quorum/writer/configuration_changes.h"
#include "journal/quorum/writer/quorum_members.h"

namespace varve {

class Arbiter;
class VoterProbes;

class BallotKeeper {
 public:
  // `arbiter` may be null. All arguments must outlive the keeper.
  BallotKeeper(Seams seams, QuorumMembers& members, ConfigurationChanges& changes,
               ConfigurationLog& log, Arbiter* arbiter)
      : seams_(seams), members_(members), changes_(changes), log_(log), arbiter_(arbiter) {}
  ~BallotKeeper() noexcept(false);

  // Call when `members` has its first configuration. If the writer then has no arbiter and the
  // configuration has no ballot, the keeper never does anything.
  void start();
  // Call when a member has become unreachable, or a configuration record is committed.
  void wake() { wake_.raise(); }

  // Creates a ballot for the voters of `pair` at the arbiter, and returns its id. Returns nil if
  // there is no arbiter, `pair` is no pair, or the creation fails. Implements
  // ConfigurationLog::make_ballot().
  Task<Uuid> make_ballot(Configuration pair);
  // True if a voter that has stored `txid` could still win the ballot.
  bool could_go_alone(TxId txid) const;

 private:
  // Measures how long one voter has lagged. `mark` is a position that the other voter had reached,
  // and the time counts until this voter reaches that position too.
  struct Lag {
    std::uint64_t mark = 0;            // a txid, or the time of a heartbeat
    std::chrono::nanoseconds time{0};  // how long the voter has stayed below `mark`
    void note(std::chrono::nanoseconds step, std::uint64_t own, std::uint64_t other);
  };
  struct VoterLags {
    Lag heartbeats;  // in answering heartbeats
    Lag frames;      // in acknowledging frames
  };

  Task<void> run();
  void look(std::chrono::nanoseconds step);
  void look_at_voters(std::chrono::nanoseconds step);
  bool is_away(const MemberReplication& voter, const VoterLags& lags) const;
  Task<void> tend();
  Task<bool> frame_next_record();

  Seams seams_;
  QuorumMembers& members_;
  ConfigurationChanges& changes_;
  ConfigurationLog& log_;
  Arbiter* const arbiter_;         // null if the writer has no arbiter
  Uuid watched_;                   // the ballot under which lags_ were measured
  std::array<VoterLags, 2> lags_;  // in the order of the configuration
  bool tending_ = false;           // tend() runs; at most one such task runs at a time
  Signal wake_;                    // ends the pause between two comparisons
  Tasks tasks_;                    // destroyed first
};

}  // namespace varve
