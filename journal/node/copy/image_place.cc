#include "journal/node/copy/image_place.h"

#include <fmt/format.h>

#include <optional>

#include "base/digest.h"
#include "base/result.h"
#include "journal/log_membership.h"

namespace varve {

Task<Result<void>> check_place_of_image(std::shared_ptr<LocalLog> log, LogPosition image) {
  const LogPosition start = log->start().position;
  if (image.txid < start.txid) co_return ok();
  const bool is_new = log->end() == start && start.txid.value > 0;
  if (is_new && image.txid > start.txid) co_return ok();
  // The source of a move may have purged what this copy lacks. The copy then starts again behind an
  // image, which must arrive first.
  if (is_unfinished_move(*log) && image.txid > log->end().txid) co_return ok();
  if (image.txid > log->committed().txid)
    co_return fail(
        ErrorCode::kBusy,
        fmt::format("an image of txid {}: the log is known to be committed up to txid {}",
                    image.txid.value, log->committed().txid.value));
  CO_ASSIGN_OR_RETURN(const std::optional<LogPosition> found, co_await log->find(image.txid));
  if (found && found->digest == image.digest) co_return ok();
  co_return fail(
      ErrorCode::kForeign,
      fmt::format("an image of txid {}, {}: that frame is not in the committed log, which has {}",
                  image.txid.value, to_hex(image.digest),
                  found ? to_hex(found->digest) : "no frame that ends there"));
}

}  // namespace varve
