// Takes an epoch in a shared directory: from then on no writer of a lower one commits anything.
#pragma once

#include <kj/memory.h>

#include "base/task.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_epoch_file.h"

namespace varve {

struct ClaimedEpoch {
  kj::Own<SharedEpochFile> file;  // nothing is stored in it yet
  SharedEpochRecord record;       // names its writer
};

// Takes the next epoch above all that exist. kFenced: other processes took higher ones meanwhile.
// kBusy: there is an epoch above `silent`, and nothing was changed.
Task<Result<ClaimedEpoch>> claim_newest_epoch(SharedDirectory& shared, Uuid writer,
                                              std::optional<Epoch> silent = std::nullopt);

Error deposed_while_claiming(const SharedDirectory& shared, Epoch claimed, Epoch newer);

}  // namespace varve
