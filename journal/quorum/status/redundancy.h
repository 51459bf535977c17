// Judges whether a quorum can commit with the copies that are usable now, and whether it could
// still commit after the loss of one more copy. The caller fills a Redundancy with what nodes and
// replicas report, and the methods explain the result in words. The results are for people and
// scripts: no step of the protocol depends on them. No I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"

namespace varve {

// What one replica has last read at its arbiter.
struct ArbiterUser {
  std::string name;  // of a replica that is eligible to lead
  wire::ArbiterView view;
};

// A copy whose own log names it as the voter that continues alone.
struct LoneCopy {
  Member member;   // the voter that continues alone
  TxId since;      // the txid from which that voter has run alone
  TxId committed;  // the highest committed txid in that voter's log
};

// Returns the copy as a LoneCopy if its own log names it as the voter that continues alone, and
// otherwise nullopt. Also returns nullopt if the copy has a hole (corrupt frames below its end),
// because its configuration cannot be trusted then.
std::optional<LoneCopy> as_lone_copy(const wire::CopyState& copy);

struct Redundancy {
  Configuration configuration;  // the journal's newest configuration
  std::vector<Uuid> sound;      // the disks of members that answer, and are certain of their logs
  // The replicas that could lead. Only replicas read the arbiter. If this list is empty, the
  // ballot's state is unknown, and the methods assume that the ballot is undecided.
  std::vector<ArbiterUser> replicas;
  std::vector<LoneCopy> alone{};  // the answering members whose logs say that they run alone

  // Adds the replica to `replicas`, unless it is ineligible to lead.
  void add(const wire::ReplicaInfo& replica);

  bool is_sound(const Member& member) const;
  // The voter that continues alone after a verdict; nullptr: there is none.
  const Member* lone_copy() const;
  // True if there are two voters, and the journal has a ballot or a replica has an arbiter.
  bool is_pair_with_arbiter() const;

  // Why nothing can be committed; nullopt: the sound copies are enough.
  std::optional<std::string> why_it_stops() const;
  // Why commits would stop after the loss of one more voter; nullopt: any one voter may fail.
  std::optional<std::string> why_no_voter_may_fail() const;
  // For a pair in which only one copy answers and must not continue alone: says which node that
  // copy waits for, and what the operator can do. nullopt in any other situation.
  std::optional<std::string> why_a_copy_waits() const;
  // If both copies continued alone, describes the two histories and what the operator can do.
  // Otherwise nullopt.
  std::optional<std::string> split_brain() const;
};

// Returns the name of the state in JSON: "none", "away", "idle", "open", "missing" or "decided".
const char* word_for(wire::ArbiterState state);

// True if the replica with this view has found the configuration's ballot still undecided.
bool finds_open_ballot(const wire::ArbiterView& view, const Configuration& configuration);

}  // namespace varve
