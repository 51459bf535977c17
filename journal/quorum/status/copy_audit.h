// Asks the nodes whether they still have their copies of a journal (protocol R124). Opening the
// journal cannot find that out, because a running node still reports its copy's state from memory
// after its files were deleted.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"

namespace varve {

// Asks the voters of the encoded `configuration`. Fails with journal_lost() if most voters have
// lost their copies. Also fails if one voter reports missing or corrupt files and no voter shows a
// working copy. A silent node does not count as a lost copy.
Task<Result<void>> audit_copies(Seams seams, JournalIdentity journal, std::string configuration);

// Checks that a replica could start again from the nodes, and reach the txid `applied`. Each voter
// runs the checks of its own start (protocol R141). Returns 0 if a start needs no image, or a node
// has the image. Otherwise returns the txid at or above which this host must have an image.
// Implements OpenedJournal::check_start.
// Errors: journal_lost(): too many voters have lost their copies, or most voters lack `applied`.
// kIo: no voter that answers has the frame of `applied`.
Task<Result<TxId>> check_start_of_copies(Seams seams, JournalIdentity journal,
                                         std::string configuration, TxId applied);

}  // namespace varve
