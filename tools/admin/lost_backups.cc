#include "tools/admin/lost_backups.h"

#include <fmt/format.h>

#include "journal/kinds/journal_kind.h"
#include "journal/kinds/journal_registry.h"
#include "journal/member_addresses.h"

namespace varve {

Task<std::vector<WorkFinding>> find_lost_backups(Seams seams, JournalUrl journal,
                                                 const ReplicaFindings& found) {
  std::vector<WorkFinding> lost;
  // Without a leader the nodes may be silent, and the caller has a worse problem to report.
  if (found.leader() == nullptr) co_return lost;
  JournalIdentity identity;
  if (kind_of(journal).traits().has_nodes) identity = found.identity();
  kj::Own<BackupRegistry> registry = open_backup_registry(
      seams, journal, identity.namespace_id, identity.lineage,
      [members = member_addresses(encode(found.configuration))] { return members; });
  const Result<BackupEntries> entries = co_await registry->all();
  for (const BackupEntry& entry : entries.value_or(BackupEntries())) {
    // An entry gets its id with its first txid, so txid 0 beside an id reports a loss (R130).
    const bool is_lost = !entry.backup_id.is_nil() && entry.txid == TxId();
    if (!is_lost || entry.is_forgotten || entry.key == kReplicasBackup) continue;
    lost.push_back({BackgroundWork::Kind::kBackup, WorkVerdict::kFailing,
                    fmt::format("{} fails, because its data is missing, corrupt or of another "
                                "history: mount its volume, or put the backup back; to continue "
                                "without that backup, run `varve backup --forget JOURNAL {}`",
                                title_of(entry), target_of(entry))});
  }
  co_return lost;
}

}  // namespace varve
