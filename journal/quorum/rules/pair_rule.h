// The rules of a pair, as pure functions. A pair has two voters, and a ballot at the arbiter breaks
// their ties.
// - A majority is both voters, or the ballot's winner alone (R55).
// - A configuration with a ballot may shrink to one voter only after a verdict (R59).
// - When the lost voter returns, the pair gets a new ballot. At first only the voter that ran alone
// may win that ballot (R60).
// - For any other change of members, the pair first drops its ballot (R61).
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
// Returns `configuration` with the verdict's loser as a learner, so that the winner alone counts as
// a majority. The result is never written to the log.
Configuration counted(Configuration configuration, const BallotVerdict& verdict);

// True if `disk` has won or could win, by what a replica last read at its arbiter. Only a hint.
bool looks_winnable(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);
// True if `disk` can never win, by what a replica last read at its arbiter.
bool looks_hopeless(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);

// True if the configuration `to` may follow `from` in the log. That is safe only if each majority
// of `from` shares a voter with each majority of `to`. The function checks only the rules about
// ballots.
bool may_follow(const Configuration& from, const Configuration& to, const BallotVerdict& verdict);

}  // namespace varve
