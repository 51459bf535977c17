// Whether an image belongs to a copy's log (protocol R41).
#pragma once

#include <memory>

#include "base/task.h"
#include "editlog/log/local_log.h"

namespace varve {

// Succeeds when the image's last frame is committed here, or was before it was purged. A copy that
// is new, or that a move still fills, has nothing to compare with, and trusts the sender. Errors:
// kBusy: the frame is not known to be committed here yet; kForeign: another frame is.
Task<Result<void>> check_place_of_image(std::shared_ptr<LocalLog> log, LogPosition image);

}  // namespace varve
