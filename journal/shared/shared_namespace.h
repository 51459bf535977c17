// Which journal a shared directory holds. Its VERSION file says so; the first process there writes
// it, also when several start at once.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/version_file.h"
#include "journal/shared/shared_epochs.h"

namespace varve {

// Reads VERSION, and writes it first when there is none. The process that writes it takes an epoch
// for that, so that later ones continue its decision as a new writer continues the log
// (docs/internals/shared-protocol.md).
// Errors: kForeign, kDamaged, kNewerLayout: nothing was changed. kBusy: other processes are
// formatting the directory all the time.
Task<Result<VersionFile>> shared_namespace(Seams seams, Directory& home, SharedEpochs& epochs);

}  // namespace varve
