// The rules of a pair: two voters, whose ties a ballot at the arbiter breaks. A majority is both
// voters, or the ballot's winner alone (R55). Only a verdict leads from a ballot to a single voter
// (R59). A returning partner gets a ballot that at first only the sole voter may win (R60). Every
// other change passes through a pair without a ballot (R61). Pure functions.
#pragma once

#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"
#include "varve/types.h"

namespace varve {

// The arbiter's decision of one ballot, which names the voter that may continue alone. A verdict
// never changes.
struct BallotVerdict {
  Uuid ballot;  // nil: there is no verdict
  Uuid winner;  // a disk
};

// The disks that vote, in the order of the configuration.
std::vector<Uuid> voting_disks(const Configuration& configuration);
bool is_pair(const Configuration& configuration);
bool has_ballot(const Configuration& configuration);
bool may_win(const Configuration& configuration, Uuid disk);
// Returns the voter whose disk is not `disk`. Precondition: is_pair().
const Member& partner_of(const Configuration& pair, Uuid disk);

// True if the verdict makes its winner alone a majority of this configuration.
bool settles(const BallotVerdict& verdict, const Configuration& configuration);
// Returns the configuration for counting majorities, in which the verdict's loser is a learner. The
// result is never written to the log.
Configuration counted(Configuration configuration, const BallotVerdict& verdict);

// True if `disk` has won or could win, by what a replica last read at its arbiter. Only a hint.
bool looks_winnable(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);
// True if `disk` can never win, by what a replica last read at its arbiter.
bool looks_hopeless(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);

// True if the record `to` may follow `from`: their ballots let each majority of `from` intersect
// each majority of `to`. Checks only the rules about ballots.
bool may_follow(const Configuration& from, const Configuration& to, const BallotVerdict& verdict);

}  // namespace varve
