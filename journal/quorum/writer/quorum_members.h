// The members of a quorum, as its writer deals with them: the configuration that counts, and the
// replication to each member that it names.
//
// Owns:      the replications; those to removed members until these know that they were removed.
// Threads:   the event loop's.
// Invariant: but for the removed ones, there is one replication for each member of configuration().
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/quorum/rules/pair_rule.h"
#include "journal/quorum/writer/member_replication.h"
#include "journal/quorum/writer/replication.h"

namespace varve {

struct MemberView {
  Member member;
  LogPosition acknowledged;
  bool connected = false;
  bool streaming = false;
  std::string problem;
};

class QuorumMembers {
 public:
  // How long a writer that ends, and one that removed a member, wait for members that lag.
  static constexpr std::chrono::nanoseconds kFarewell = std::chrono::seconds(2);

  // The log outlives them.
  QuorumMembers(Seams seams, ReplicatedLog& log, ReplicationOptions options)
      : seams_(seams), log_(log), options_(options) {}
  ~QuorumMembers() noexcept(false) {}

  // `next` counts from now on: begins to replicate to new members, and says farewell to those that
  // it does not name.
  void adopt(Configuration next);
  const Configuration& configuration() const { return configuration_; }
  // The same in canonical form (control.capnp).
  const std::string& encoded_configuration() const { return encoded_configuration_; }
  // From now on its winner is a majority, while the configuration names its ballot (R55).
  void set_verdict(const BallotVerdict& verdict);
  const BallotVerdict& verdict() const { return verdict_; }
  bool has_verdict() const { return settles(verdict_, configuration_); }
  // Ends all replication. Safe to call from within a member's own message.
  void stop();

  // See MemberReplication.
  void wake();
  void send_now();
  void hurry_voters();

  // The highest txid that enough members hold by the commit rule.
  TxId held_by_majority() const;
  // The latest time such that a majority of the voters has heard a sign of life that was sent then
  // or later; 0: there is none.
  std::chrono::nanoseconds heard_by_majority() const {
    return of_majority(&MemberReplication::heard);
  }
  // Until then the answers of a majority count for the hold.
  std::chrono::nanoseconds hold_of_majority() const {
    return of_majority(&MemberReplication::held_until);
  }
  // The addresses of the members that have not acknowledged `txid`.
  std::vector<std::string> owing(TxId txid) const;
  // A majority has that txid, or is still receiving a large frame on the way there.
  bool is_arriving(TxId txid) const;
  // The highest txid at or below `txid` that every member holds.
  TxId held_by_all(TxId txid) const;
  // So many voters are lost for good that the others are no majority.
  bool majority_is_lost() const;
  struct Room {
    std::vector<std::string> full;  // the addresses of these voters
    std::size_t others = 0;         // the voters that can be reached, and are not full
    bool lacks_majority = false;    // a voter is full, and the others are no majority
  };
  // Empty while no member is full.
  Room room() const;
  // A member that answers has not got everything yet.
  bool someone_lags() const;
  // The voters of `configuration` that answer, know where their log ends, and are not far behind.
  std::size_t live_voters(const Configuration& configuration) const;
  // See ReplicatedLog.
  std::optional<std::string> source_for(Uuid disk, std::uint64_t attempt) const;
  std::vector<const MemberReplication*> sources_for(Uuid disk) const;

  // nullptr when there is none with that disk.
  const MemberReplication* find(Uuid disk) const;
  const std::vector<kj::Own<MemberReplication>>& all() const { return members_; }
  std::vector<MemberView> views() const;
  // Why voters do not keep up, for people: ": PROBLEM; PROBLEM". Empty when they do.
  std::string problems_of_voters() const;

 private:
  using TimeOfMember = std::chrono::nanoseconds (MemberReplication::*)() const;

  MemberRole counted_role(const MemberReplication& member) const;
  std::chrono::nanoseconds of_majority(TimeOfMember time) const;
  Task<void> let_go(kj::Own<MemberReplication> member);

  Seams seams_;
  ReplicatedLog& log_;
  const ReplicationOptions options_;
  Configuration configuration_;
  std::string encoded_configuration_;
  BallotVerdict verdict_;
  Configuration counted_;  // configuration_ under verdict_
  std::vector<kj::Own<MemberReplication>> members_;
  bool stopped_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
