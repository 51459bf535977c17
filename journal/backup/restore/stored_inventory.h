// Adds the frames and the images of a store to an inventory. The store is the backup of a restore,
// or a copy that a recovery takes from.
#pragma once

#include <memory>
#include <optional>

#include "journal/backup/restore/inventory.h"
#include "journal/view/stored_remains.h"

namespace varve {

// The runs keep `remains` alive.
Task<Result<void>> add_stored_runs(WorkContext& context, std::shared_ptr<StoredRemains> remains,
                                   Inventory& all);

struct WantedImages {
  std::optional<TxId> upto;
  bool only_newest = false;  // stop at the first intact image
};

// Adds the newest image first. Precondition: `all` has its identity.
Task<Result<void>> add_stored_images(WorkContext& context, StoredRemains& remains,
                                     WantedImages wanted, Inventory& all);

}  // namespace varve
