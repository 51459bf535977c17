// The answer to a reader whose first txid is purged.
#pragma once

#include <fmt/format.h>

#include "base/result.h"
#include "varve/types.h"

namespace varve {

// `first` is the oldest txid of the log. A `wanted` of 0 asks for that txid, whichever it is.
inline Result<void> check_first_is_kept(TxId wanted, TxId first) {
  if (wanted == TxId() || wanted >= first) return ok();
  return fail(Error(ErrorCode::kNotFound,
                    fmt::format("txids {} to {} are purged; the log begins at txid {}: begin "
                                "there, or read a backup",
                                wanted.value, first.value - 1, first.value),
                    ErrorCause::kPurged));
}

}  // namespace varve
