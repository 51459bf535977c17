// Reads what a new writer needs from the log that its candidacy has chosen (R11). The writer needs
// the tail, which is the frames that are not known to be committed. It also needs the list of
// segments, because the new term continues the last segment if possible (R50).
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/election/candidacy.h"
#include "journal/quorum/rules/log_choice.h"

namespace varve {

// Adds the tail and the segments to `reign`. `chosen` is the promise of the member with the best
// log, and `connection` leads to that member. The references must outlive the task.
// Errors: kDamaged if the member's log does not end where its promise said. An error of a request
// to the member is returned too.
Task<Result<WonReign>> with_chosen_tail(Seams seams, const Candidate& candidate, WonReign reign,
                                        PromiseAnswer chosen, NodeConnection& connection,
                                        std::chrono::nanoseconds timeout);

}  // namespace varve
