// Ballots as objects of a store: protocol R53 and R54.
//
// A ballot has a token for each voter, and later a verdict, which can be created only once. The
// verdict breaks the tie. The tokens keep a verdict from being given twice when somebody deletes
// it: a winner removes the other token, and then must find its own. docs/internals/formats.md has
// the names.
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
  Uuid namespace_id;
  Uuid id;  // the high half is the epoch of its maker; nil: there is no ballot
  std::array<Member, 2> voters;

  bool operator==(const Ballot&) const = default;
};

struct BallotFinding {
  wire::ArbiterState state = wire::ArbiterState::kIdle;
  Uuid winner;  // of kDecided
};

// kRefused: this store could give two verdicts for one ballot.
Task<Result<void>> check_ballot_box(AsyncStore& store, Uuid namespace_id, Random& random);

// False: no ballot of that namespace has left an object here.
Task<Result<bool>> has_ballots(AsyncStore& store, Uuid namespace_id);

// After an error the id must never be used. The store must send each request only once.
Task<Result<void>> create_ballot(AsyncStore& store, Ballot ballot);
// What it finds permits nothing.
Task<Result<BallotFinding>> read_ballot(AsyncStore& store, Ballot ballot);
// Asks for a verdict for that voter. Only kDecided with this very winner is a verdict.
Task<Result<BallotFinding>> decide_ballot(AsyncStore& store, Ballot ballot, Uuid disk);
// Removes the ballots of that namespace for which `is_spent` says so.
Task<Result<void>> remove_ballots(AsyncStore& store, Uuid namespace_id,
                                  std::function<bool(Uuid)> is_spent);

}  // namespace varve
