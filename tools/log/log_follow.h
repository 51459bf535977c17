// `varve log follow`: prints transactions as they come.
#pragma once

#include <optional>
#include <string>

#include "base/task.h"
#include "tools/view/viewer.h"

namespace varve {

// Without `from` it begins with the next transaction. Ends behind --to, when the reader of the
// output has gone, or when the next transaction is purged.
Task<Result<void>> log_follow(Viewer& viewer, std::string place, std::optional<TxId> from);

}  // namespace varve
