// The registry of backups on journal nodes (R130). Each call sends the entries that this process
// knows to all members, and merges the answers. So a new member, or a member that was away, gets
// the entries from the next call.
//
// Threads: the event loop's.
// Errors:  a call fails if fewer than half of the members answer.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "journal/backup_registry.h"
#include "journal/journal_identity.h"

namespace varve {

// Returns the addresses of the members as they are now.
using MemberAddresses = std::function<std::vector<std::string>()>;

kj::Own<BackupRegistry> registry_on_nodes(Seams seams, JournalIdentity journal,
                                          MemberAddresses members);

}  // namespace varve
