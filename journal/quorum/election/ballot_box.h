// Keeps ballots as objects in a store. A ballot is the tie-breaker record of a pair. It is decided
// only once (R53), and a missing ballot is never created again (R54).
//
// A ballot has a token for each voter, and later a verdict, which can be created only once. The
// verdict breaks the tie. The tokens prevent a second winner if somebody deletes the verdict: a
// winner removes the other voter's token, and must then still find its own.
// docs/internals/formats.md has the names of the objects.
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
  Uuid namespace_id;  // of the journal
  Uuid id;  // the high half is the epoch of the writer that created it; nil: there is no ballot
  std::array<Member, 2> voters;  // in the order of the configuration

  bool operator==(const Ballot&) const = default;
};

// The state of one ballot, as a read of the store has found it.
struct BallotFinding {
  wire::ArbiterState state = wire::ArbiterState::kIdle;
  Uuid winner;  // the winner's disk; nil unless the state is kDecided
};

// Tests that a second create fails and that a removed object is gone. Errors: kRefused: this store
// could give two verdicts for one ballot.
Task<Result<void>> check_ballot_box(AsyncStore& store, Uuid namespace_id, Random& random);

// Creates the tokens of both voters. After an error the caller must never use the ballot's id.
// `store` must send each request only once.
Task<Result<void>> create_ballot(AsyncStore& store, Ballot ballot);
// Reads the state of the ballot. The result is only a hint: a voter may continue alone only after
// decide_ballot() (R53).
Task<Result<BallotFinding>> read_ballot(AsyncStore& store, Ballot ballot);
// Requests a verdict for the voter `disk`. That voter has won only if the result is kDecided with
// `disk` as the winner.
Task<Result<BallotFinding>> decide_ballot(AsyncStore& store, Ballot ballot, Uuid disk);
// Removes the ballots of that namespace for whose id `is_spent` returns true.
Task<Result<void>> remove_ballots(AsyncStore& store, Uuid namespace_id,
                                  std::function<bool(Uuid)> is_spent);

}  // namespace varve
