// Repairs a backup in a store: copies lost or corrupt frames again from the journal, as far as the
// journal still has them (rule B9 of docs/internals/backup-protocol.md). The repair first rebuilds
// the lost segments, and then fills the holes in the tail one by one.
//
// Threads: the event loop's. The task may be dropped at any step.
// Durable: a corrupt object is copied to the folder "damaged" before it is removed.
#pragma once

#include "journal/backup/copy/stored_intake.h"

namespace varve {

// Returns the backup, opened up to the first loss that remains because the journal has purged those
// frames. Takes frames only if the backup's newest readable frame is in the journal's history.
// Errors: kNotFound: there is no backup; and those of StoredIntake and check_in_source().
Task<Result<kj::Own<StoredIntake>>> mend_backup(Seams seams, JournalUrl backup,
                                                JournalSource& source);

// Moves a corrupt object to the folder "damaged", so that its name can be created again.
Task<Result<void>> set_object_aside(StoredObjects& objects, std::string name);

}  // namespace varve
