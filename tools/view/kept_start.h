// A command on logs fails if its --from is purged. Otherwise its output would lack transactions
// without a word.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "tools/view/view_options.h"

namespace varve {

// Errors: kNotFound: each log of `options.paths` begins after the txid or the time of --from.
Task<Result<void>> check_from_is_kept(Seams seams, const ViewOptions& options);

}  // namespace varve
