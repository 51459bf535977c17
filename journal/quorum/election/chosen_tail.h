// Reads what a new writer needs of the log that it has chosen: the frames that are not known to be
// committed, and the list of segments. The chosen log must reach all that is known to be committed
// (R12), and the new term continues its last segment if possible (R50).
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/election/candidacy.h"
#include "journal/quorum/rules/log_choice.h"

namespace varve {

// Adds the tail and the segments to `reign`. `connection` leads to the member that gave `chosen`.
// The references outlive the task.
// Errors: kDamaged: the member's log does not end as its promise said; and the member's errors.
Task<Result<WonReign>> with_chosen_tail(Seams seams, const Candidate& candidate, WonReign reign,
                                        PromiseAnswer chosen, NodeConnection& connection,
                                        std::chrono::nanoseconds timeout);

}  // namespace varve
