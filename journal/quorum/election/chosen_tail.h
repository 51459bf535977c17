// A candidate chooses the best log among its voters (R11). This file then reads two things from
// that log: the tail, which is the frames that are not known to be committed, and the list of
// segments. The new term continues the last segment if possible (R50).
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/election/candidacy.h"
#include "journal/quorum/rules/log_choice.h"

namespace varve {

// Adds the tail and the segments to `reign`. `chosen` is the promise of the member with the best
// log, and `connection` leads to that member. The references must outlive the task.
// Errors: kDamaged: the member's log does not end as its promise said; and the member's errors.
// Errors: kDamaged: the member's log does not end as its promise said; and the member's errors.
Task<Result<WonReign>> with_chosen_tail(Seams seams, const Candidate& candidate, WonReign reign,
                                        PromiseAnswer chosen, NodeConnection& connection,
                                        std::chrono::nanoseconds timeout);

}  // namespace varve
