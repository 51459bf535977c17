// Keeps ballots as objects in a store. A ballot is the tie-breaker record of a pair. It is decided
// only once (R53), and a missing ballot is never created again (R54).
//
// A new ballot consists of two objects, called tokens: one for each voter. To win, a voter takes
// three steps:
// 1. It creates a third object, the verdict, which names that voter. The store refuses to create an
//    object that exists, so this step breaks the tie.
// 2. It removes the other voter's token.
// 3. It checks that its own token still exists.
// Steps 2 and 3 prevent a second winner if somebody deletes the verdict. docs/internals/formats.md
// has the names of the objects.
//
// Threads: the event loop's. The store outlives each task.
// Errors:  the store's. Each function may be called again, except create_ballot().
#pragma once

#include <array>
#include <functional>

#include "base/random.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "journal/wire/wire.h"
#include "store/store.h"

namespace varve {

struct Ballot {
  Uuid namespace_id;  // the unique id of the journal
  Uuid id;  // the high half is the epoch of the writer that created it; nil: there is no ballot
  std::array<Member, 2> voters;  // in the order of the configuration

  bool operator==(const Ballot&) const = default;
};

// The state of one ballot, as a read of the store has found it.
struct BallotFinding {
  wire::ArbiterState state = wire::ArbiterState::kIdle;
  Uuid winner;  // the winner's disk; nil unless the state is kDecided
};

// Tests that the store refuses to create an object that exists, and that a removed object is gone.
// Errors: kRefused: this store could give two verdicts for one ballot.
Task<Result<void>> check_ballot_box(AsyncStore& store, Uuid namespace_id, Random& random);

// Creates the tokens of both voters. After an error the caller must never use the ballot's id.
// `store` must send each request only once, because a late duplicate could bring back a token that
// a winner has removed (R54).
Task<Result<void>> create_ballot(AsyncStore& store, Ballot ballot);
// Reads the state of the ballot. The result is only a hint: a voter may continue alone only after
// decide_ballot() (R53).
Task<Result<BallotFinding>> read_ballot(AsyncStore& store, Ballot ballot);
// Requests a verdict for the voter `disk`. That voter has won only if the result is kDecided with
// `disk` as the winner.
Task<Result<BallotFinding>> decide_ballot(AsyncStore& store, Ballot ballot, Uuid disk);
// Removes each ballot of the journal `namespace_id` for which `is_spent(id)` returns true.
Task<Result<void>> remove_ballots(AsyncStore& store, Uuid namespace_id,
                                  std::function<bool(Uuid)> is_spent);

}  // namespace varve
