// Asks the nodes whether they still have their copies of a journal (protocol R124). A running node
// whose files are deleted still shows its copy's state, so an open of the journal does not tell.
//
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"

namespace varve {

// Asks the voters of `configuration`, which is encoded. Fails with journal_lost() if most of them
// have lost their copies, or if all that answer have. Silent nodes prove nothing, so there is no
// other error.
Task<Result<void>> audit_copies(Seams seams, JournalIdentity journal, std::string configuration);

// OpenedJournal::check_start for a state at `applied`. Each voter makes the check of its own start
// (protocol R141). kIo: no voter that answers has the state's last frame.
Task<Result<TxId>> check_start_of_copies(Seams seams, JournalIdentity journal,
                                         std::string configuration, TxId applied);

}  // namespace varve
