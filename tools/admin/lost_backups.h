// Finds the backups of `varve backup --follow` that have lost their data or their volume (B5). No
// replica reports on those, so the status and the doctor read the journal's registry.
//
// Threads: the event loop's.
// Errors:  none. A registry that cannot be read shows no backup.
#pragma once

#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "journal/quorum/status/replica_findings.h"
#include "journal/wire/work_findings.h"

namespace varve {

Task<std::vector<WorkFinding>> find_lost_backups(Seams seams, JournalUrl journal,
                                                 const ReplicaFindings& found);

}  // namespace varve
