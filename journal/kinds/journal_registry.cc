#include "journal/kinds/journal_registry.h"

#include <utility>

#include "journal/kinds/journal_kind.h"
#include "store/store_address.h"

namespace varve {

kj::Own<BackupRegistry> open_backup_registry(Seams seams, const JournalUrl& url, Uuid namespace_id,
                                             std::uint64_t lineage, MemberAddresses members) {
  const KindTraits traits = kind_of(url).traits();
  if (!traits.has_nodes)
    return registry_in_store(seams, traits.has_files ? directory_address(url.path) : url.store);
  return registry_on_nodes(
      seams, {url.name, namespace_id, lineage}, [members = std::move(members), hosts = url.hosts] {
        const std::vector<std::string> known = members ? members() : std::vector<std::string>();
        return known.empty() ? hosts : known;
      });
}

}  // namespace varve
