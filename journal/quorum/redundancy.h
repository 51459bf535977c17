// Whether a quorum can commit with the copies that are sound, and whether it could lose one more.
// Pure. It is for people and scripts: no step of the protocol depends on it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"

namespace varve {

struct ArbiterUser {
  std::string name;  // of a replica that is fit to lead
  wire::ArbiterView view;
};

// A copy whose own log names it as the voter that goes on alone.
struct LoneCopy {
  Member member;
  TxId since;
  TxId committed;
};

// nullopt: its log does not say so.
std::optional<LoneCopy> as_lone_copy(const wire::CopyState& copy);

struct Redundancy {
  Configuration configuration;
  std::vector<Uuid> sound;  // the disks of members that answer, and are certain of their logs
  // Without any, a ballot in the configuration counts as open: only replicas tell of the arbiter.
  std::vector<ArbiterUser> replicas;
  std::vector<LoneCopy> alone{};  // of the members that answer

  // Leaves out a replica that cannot lead.
  void add(const wire::ReplicaInfo& replica);

  bool is_sound(const Member& member) const;
  // The voter that goes on alone since a verdict; nullptr: none does.
  const Member* lone_copy() const;
  // There are two voters, and the journal or one of its replicas knows an arbiter.
  bool is_pair_with_arbiter() const;

  // Why nothing can be committed; nullopt: the sound copies are enough.
  std::optional<std::string> why_it_stops() const;
  // The same after the loss of one more voter, whichever that is.
  std::optional<std::string> why_no_voter_may_fail() const;
  // Of two copies only one answers, and it must not go on: for whom it waits, and what the operator
  // can do. nullopt: that is not the case.
  std::optional<std::string> why_a_copy_waits() const;
  // Both copies went on alone, so they have two histories: which ones, and what the operator can
  // do. nullopt: that is not the case.
  std::optional<std::string> split_brain() const;
};

// "none", "away", "idle", "open", "missing" or "decided".
const char* word_for(wire::ArbiterState state);

// The replica has found the ballot of this configuration, and nobody has won it.
bool finds_open_ballot(const wire::ArbiterView& view, const Configuration& configuration);

}  // namespace varve
