// The checks that each transaction passes before it gets into a queue, whichever way it has come:
// from the program, from a client, or over HTTP.
//
// Threads: any. The program's validate() and SubmitterRule run on the caller's thread.
#pragma once

#include "library/state/submit/submit_queue.h"
#include "varve/state_machine.h"

namespace varve {

// Returns the submission with the first objection in `unfit`: to its id, of validate(), of the
// queue's gate, or of the program's SubmitterRule. An unfit submission goes to the queue too, which
// refuses it in its order.
Submission checked(const StateMachine& machine, const SubmitQueue& queue, Submission submission);

}  // namespace varve
