// Puts the frames that a backup in a store has lost back from its journal, as far as that still has
// them (rule B9 of docs/internals/backup-protocol.md).
//
// Threads: the event loop's. It may be dropped at any step.
// Durable: a damaged object has a copy in the folder "damaged" before it is removed.
#pragma once

#include "backup/copy/stored_intake.h"

namespace varve {

// Returns the backup up to the first damage that is left, which the journal has purged. It changes
// nothing unless the newest frame that can be read is in the journal's history.
// Errors: kNotFound: there is no backup; and those of StoredIntake and check_in_source().
Task<Result<kj::Own<StoredIntake>>> mend_backup(Seams seams, JournalUrl backup,
                                                JournalSource& source);

// Frees the name of a damaged object.
Task<Result<void>> set_object_aside(StoredObjects& objects, std::string name);

}  // namespace varve
