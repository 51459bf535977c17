// Two voters and a ballot: who may win it, what a verdict changes, and which record may follow
// which. Protocol R55 and R59 to R61. Pure functions.
#pragma once

#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"
#include "varve/types.h"

namespace varve {

// What the arbiter has confirmed. It stays true for ever.
struct BallotVerdict {
  Uuid ballot;  // nil: there is no verdict
  Uuid winner;  // a disk
};

// The disks that vote, in the order of the configuration.
std::vector<Uuid> voting_disks(const Configuration& configuration);
bool is_pair(const Configuration& configuration);
bool has_ballot(const Configuration& configuration);
bool may_win(const Configuration& configuration, Uuid disk);
// The other voter. Precondition: is_pair().
const Member& partner_of(const Configuration& pair, Uuid disk);

// The verdict makes its winner a majority of this configuration.
bool settles(const BallotVerdict& verdict, const Configuration& configuration);
// The configuration by which majorities are counted: the loser is a learner there. Never encoded.
Configuration counted(Configuration configuration, const BallotVerdict& verdict);

// By what a replica has seen at its arbiter, that disk has won or could win. Only a hint.
bool looks_winnable(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);
// By the same, it never will.
bool looks_hopeless(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);

// Each majority of `from` meets each majority of `to`, as far as ballots are concerned.
bool may_follow(const Configuration& from, const Configuration& to, const BallotVerdict& verdict);

}  // namespace varve
