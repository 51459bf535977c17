#include "journal/kinds/replica_reports.h"

#include "base/check.h"
#include "journal/heartbeats/heartbeat_links.h"
#include "journal/kinds/journal_kind.h"
#include "journal/shared/shared_reign.h"
#include "store/store_address.h"

namespace varve {

kj::Own<ReplicaLinks> report_to_operators(Seams seams, const JournalUrl& url,
                                          std::chrono::milliseconds timeout, const Journal& journal,
                                          ElectionCallbacks& voice) {
  const KindTraits traits = kind_of(url).traits();
  CHECK(traits.has_files && !url.elects, url.path);
  // The option store_lease, from which `timeout` comes, has no meaning on file://.
  const bool uses_default = timeout.count() == 0 || traits.own_directory;
  const NotePlace place{.store = directory_address(url.path),
                        .namespace_id = journal.namespace_id(),
                        .lineage = journal.lineage(),
                        .lease = uses_default ? kSharedLease : timeout,
                        .hold = kSharedLease / 4,
                        .elects = false,
                        .has_one_process = traits.own_directory};
  return heartbeat_links(seams, place, voice);
}

}  // namespace varve
