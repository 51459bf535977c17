// Opens the registry of backups of a journal of any kind. No call does I/O.
//
// Threads: the event loop's.
#pragma once

#include "journal/backup_registry.h"
#include "journal/journal_url.h"
#include "journal/quorum/quorum_registry.h"

namespace varve {

// Only a journal on nodes uses the identity and `members`. Without `members`, or while that
// function knows none, the hosts of `url` count as the members.
kj::Own<BackupRegistry> open_backup_registry(Seams seams, const JournalUrl& url,
                                             Uuid namespace_id = {}, std::uint64_t lineage = 0,
                                             MemberAddresses members = {});

}  // namespace varve
