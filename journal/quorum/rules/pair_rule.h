// The rules of a pair, as pure functions. A pair has two voters. Its configuration may name a
// ballot: a record at the arbiter that only one of the voters can win. The winner continues alone.
// - A majority is both voters, or the ballot's winner alone (R55).
// - A configuration with a ballot may shrink to one voter only after that voter has won (R59).
// - When the other voter returns, the pair gets a new ballot. At first only the voter that ran
//   alone may win that ballot, and Configuration::only names that voter (R60).
// - For any other change of the voters, the pair first drops its ballot (R61).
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
  Uuid winner;  // the disk of the voter that has won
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

// True if the voter `disk` has won the configuration's ballot, or could still win it. `view` is
// what a replica last read at the arbiter. It may be outdated, so the result is only a hint.
bool looks_winnable(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);
// True if the voter `disk` cannot win the configuration's ballot, judging by `view`. If `view` does
// not show the state of that ballot, this function and looks_winnable() can both be false.
bool looks_hopeless(const wire::ArbiterView& view, const Configuration& configuration, Uuid disk);

// True if the rules about ballots allow the writer to change the configuration `from` into `to`.
// These rules ensure that each majority of `from` shares a voter with each majority of `to`.
// - The change drops the ballot: the voters stay the same (R61), or only the winner of `verdict`
//   remains a voter (R59).
// - The change keeps the ballot: the voters and the ballot's id stay the same. Configuration::only
//   stays or is cleared (R60).
// - The change adds a ballot: the voters stay the same (R61), or a sole voter gets a partner and
//   only the former sole voter may win (R60). `to` must have at least kBallotLevel (R66).
// - Neither configuration has a ballot: always true. The caller must check that at most one voter
//   changes (R30).
bool may_follow(const Configuration& from, const Configuration& to, const BallotVerdict& verdict);

}  // namespace varve
