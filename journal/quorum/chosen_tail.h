// Reads the frames of the chosen log that are not known to be committed, and its segments: protocol
// R12 and R50.
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/quorum/candidacy.h"
#include "journal/quorum/log_choice.h"

namespace varve {

// Adds the tail and the segments to `reign`. `connection` leads to the member that gave `chosen`.
// The references outlive the task.
// Errors: kDamaged: its log does not end as it has said; and those of the member.
Task<Result<WonReign>> with_chosen_tail(Seams seams, const Candidate& candidate, WonReign reign,
                                        PromiseAnswer chosen, NodeConnection& connection,
                                        std::chrono::nanoseconds patience);

}  // namespace varve
