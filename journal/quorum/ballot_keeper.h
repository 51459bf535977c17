// The writer's part in a pair. It asks the arbiter when one voter is away, and sees to it that a
// pair has an open ballot: protocol R58, R64 and R66.
//
// Threads: the event loop's.
// Times:   in which this process ran.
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
#include "journal/quorum/configuration_changes.h"
#include "journal/quorum/quorum_members.h"

namespace varve {

class Arbiter;
class ElectionAids;

class BallotKeeper {
 public:
  // `arbiter` and `aids` may be null. All outlive it.
  BallotKeeper(Seams seams, QuorumMembers& members, ConfigurationChanges& changes,
               ConfigurationLog& log, Arbiter* arbiter, const ElectionAids* aids)
      : seams_(seams),
        members_(members),
        changes_(changes),
        log_(log),
        arbiter_(arbiter),
        aids_(aids) {}
  ~BallotKeeper() noexcept(false);

  // When the members have their first configuration. Without an arbiter and a ballot it does
  // nothing, ever.
  void start();
  // A member is found to be away, or a record is committed.
  void wake() { wake_.raise(); }

  // See ConfigurationLog.
  Task<Uuid> make_ballot(Configuration pair);
  // A voter that has stored `txid` could still win the ballot.
  bool could_go_alone(TxId txid) const;

 private:
  // For how long one voter has not come as far as the other had come.
  struct Lag {
    std::uint64_t mark = 0;
    std::chrono::nanoseconds time{0};
    void note(std::chrono::nanoseconds step, std::uint64_t own, std::uint64_t other);
  };
  struct VoterLags {
    Lag signs;
    Lag frames;
  };

  Task<void> run();
  void look(std::chrono::nanoseconds step);
  void look_at_voters(std::chrono::nanoseconds step);
  bool is_away(const MemberReplication& voter, const VoterLags& lags) const;
  Task<void> tend();
  Task<bool> frame_next_record();
  std::string obstacle_to_ballot(const Configuration& pair) const;

  Seams seams_;
  QuorumMembers& members_;
  ConfigurationChanges& changes_;
  ConfigurationLog& log_;
  Arbiter* const arbiter_;
  const ElectionAids* const aids_;
  Uuid watched_;                   // the ballot under which lags_ were measured
  std::array<VoterLags, 2> lags_;  // in the order of the configuration
  bool tending_ = false;
  Signal wake_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
