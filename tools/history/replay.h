// `varve replay --to TXID|TIME JOURNAL`: writes the state of a past moment as an image.
#pragma once

#include <string>

#include "tools/history/kept_history.h"
#include "varve/state_machine.h"

namespace varve {

// Writes `directory`/fsimage_<txid>; without a directory it is replay-<txid>.
// Durable: on return. After a crash the image is whole, or it has not got its name.
// Errors:  kExists when the directory holds images: a replica might load what is put beside them.
Task<Result<void>> replay_to_image(KeptHistory& history, StateMachine& machine, LogMoment to,
                                   std::string directory);

// Applies the transaction at `to`, even if a record skips it, and writes nothing. A debugger stops
// just before that transaction.
// Errors:  kRefused, with the exception's text, when apply() throws.
Task<Result<void>> debug_transaction(KeptHistory& history, StateMachine& machine, LogMoment to);

}  // namespace varve
