#include "journal/node/upkeep/copy_registry.h"

#include <utility>

#include "base/result.h"
#include "store/store_address.h"

namespace varve {

CopyRegistry::CopyRegistry(Seams seams, std::string directory)
    : files_(registry_in_store(seams, directory_address(std::move(directory)))) {}

Task<Result<void>> CopyRegistry::store(BackupEntry entry) {
  const BackupEntries news(1, entry);
  CO_TRY(co_await exchange(news));
  co_return ok();
}

// A client hangs up when a majority has answered, and this node shall still store the entries.
Task<Result<BackupEntries>> CopyRegistry::exchange(BackupEntries news) {
  kj::Promise<Result<BackupEntries>> merging = merge(std::move(news));
  co_return co_await tasks_.see_through(kj::mv(merging));
}

Task<Result<BackupEntries>> CopyRegistry::merge(BackupEntries news) {
  const Turns::Turn turn = co_await turns_.take();
  if (!is_loaded_) {
    CO_ASSIGN_OR_RETURN(const BackupEntries stored, co_await files_->all());
    for (const BackupEntry& entry : stored) merge_backup_entry(entries_, entry);
    is_loaded_ = true;
  }
  for (const BackupEntry& entry : news) {
    if (!merge_backup_entry(entries_, entry)) continue;
    [[maybe_unused]] const Result<void> stored = co_await files_->store(entry);
  }
  co_return entries_;
}

}  // namespace varve
