// Turns a replica's probes of the voters (node_probe.h) into advice for its candidate and its
// writer. reach() says which voters answer and how soon a majority does, and the replicas exchange
// these figures (R68). A candidate uses the figures to avoid dead or slow nodes. A writer compares
// its own figures with those of the standbys. If the writer is cut off, it stops its heartbeats
// (R69). If a standby is far quicker, the writer ends its term (R70). No safety rule depends on
// this class.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "editlog/format/control.h"
#include "journal/wire/node_connection.h"
#include "journal/wire/wire.h"

namespace varve {

class Arbiter;
class ElectionLinks;
class NodeProbe;

// True if `voters` are a majority, or are the one voter of a pair that could win the ballot.
// `voters` is a bit mask, like wire::Reach::voters.
bool could_commit_with(std::uint64_t voters, const wire::ArbiterView& arbiter,
                       const Configuration& configuration);
// True if the voters that answer a replica's probes, `reach.voters`, are enough for a commit: a
// majority, or the one voter of a pair that could win the ballot. Also true if the replica has
// reported no measurement.
bool reaches_majority(const wire::Reach& reach, const wire::ArbiterView& arbiter,
                      const Configuration& configuration);
// True if a replica with this `reach` is far quicker than `time`: `time` is at least 100 times that
// replica's usual round trip, and 10 times its worst round trip.
bool is_far_quicker(const wire::Reach& reach, std::chrono::nanoseconds time);
// The usual round trip to a majority, at most 300 ms; 0 if no majority answers. The value has a
// limit because the election's delays and timeouts grow with it, and a broken link must not make
// them endless.
std::chrono::nanoseconds bounded_round_trip(const wire::Reach& reach);

class VoterProbes {
 public:
  // `clock` and `links` must outlive this object.
  VoterProbes(const Clock& clock, ElectionLinks& links) : clock_(clock), links_(links) {}

  // Tells this object whether a standby would take over if this leader stepped down. Pass false
  // while elections are paused, for example. The leader then never steps down for a better
  // connected standby.
  void set_replaceable(bool replaceable) { replaceable_ = replaceable; }

  // Returns which voters answer the probes, and how soon a majority answers.
  wire::Reach reach() const;
  // Returns the replicas that the nodes know, as ReplicaLinks::replicas() does.
  std::vector<wire::ReplicaInfo> replicas() const;
  // Null when the replica has no arbiter.
  const std::shared_ptr<Arbiter>& arbiter() const;
  // An idle control connection to the node at that address, or null.
  kj::Own<NodeConnection> take_connection(const std::string& address);
  // True if that node's probes fail, while the voters whose probes pass could commit without it.
  bool avoids(const std::string& address) const;
  // True if that node's probes fail, or its regular reports have stopped.
  bool is_silent(const std::string& address) const;
  // True if that node answers much later than a majority does.
  bool is_slow(const std::string& address) const;

  // The writer calls this when its oldest frame is not committed in time. `owing` has the addresses
  // of the members that have not acknowledged that frame. True: the writer's own network is the
  // cause, so the writer must stop its heartbeats and let a standby take over (R69).
  bool is_cut_off(const std::vector<std::string>& owing);
  // The writer calls this regularly, also while it is idle. `is_heard` says whether a majority
  // answers the writer's heartbeats. True: the small heartbeats arrive but the large probes do not,
  // so large appends would be lost too. The writer must then pause its heartbeats, because they
  // keep the standbys from starting an election (R69).
  bool must_let_standby_try(Epoch epoch, bool is_heard);
  // The writer calls this regularly. The result is an error if a newer epoch exists, or if a
  // standby reaches the nodes far sooner. The writer must then end its term and its leader lease in
  // the same turn of the event loop. The nodes are told that the lease is released, so a standby
  // may lead at once (R70). `usual_wait` is the time that this writer's commits usually take.
  std::optional<Error> reason_to_give_way(Epoch epoch, std::chrono::nanoseconds usual_wait);
  // As reason_to_give_way(), for a writer that cannot commit because the voters at the addresses
  // `full` have full disks. The result is an error if a standby reaches a majority without those
  // voters (R96). `full` is empty while the writer can commit.
  std::optional<Error> reason_to_give_way_for_room(Epoch epoch,
                                                   const std::vector<std::string>& full);
  // True if the writer of `epoch` has stepped down for a standby.
  bool gave_way(Epoch epoch) const { return gave_way_ == epoch; }

 private:
  struct Voter {
    std::uint64_t bit;  // this voter's bit in wire::Reach::voters
    const Member* member;
    NodeProbe* probe;
  };

  std::vector<Voter> voters() const;
  wire::ArbiterView arbiter_view() const;
  std::vector<wire::ReplicaInfo> standbys() const;
  std::optional<Error> fence_above(Epoch epoch) const;

  const Clock& clock_;
  ElectionLinks& links_;
  bool replaceable_ = false;  // the standbys would elect another leader now
  Epoch watched_;             // the term of the last call of reason_to_give_way()
  // The last time in the term watched_ at which a majority answered the probes quickly.
  std::chrono::nanoseconds quick_at_{0};
  // The term that this leader has ended for a better standby.
  std::optional<Epoch> gave_way_;
  // The time since which full disks have blocked this writer's commits, while a standby reaches a
  // majority of voters with free space. nullopt: that is not the case now.
  std::optional<std::chrono::nanoseconds> others_have_room_since_;
  // Before this time the writer does not step down for full disks again.
  std::chrono::nanoseconds keeps_lead_until_{0};

  // The state of must_let_standby_try():
  Epoch probed_;              // the term of the last call
  bool had_standby_ = false;  // at the last report, a standby reached a majority
  // The writer's heartbeats pause from this time on, if its probes still fail then.
  std::chrono::nanoseconds silent_from_{0};
  // The end of that pause; 0: there was no pause.
  std::chrono::nanoseconds silent_until_{0};
};

}  // namespace varve
