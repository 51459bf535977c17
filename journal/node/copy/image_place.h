// Whether an image belongs to a copy's log (protocol R41).
#pragma once

#include <memory>

#include "base/task.h"
#include "editlog/log/local_log.h"

namespace varve {

// No error when the frame whose state the image is is committed here, or was before it was purged;
// or when the copy was just made and holds nothing to compare with, for whoever fills it has the
// log. kBusy: the frame is not known to be committed here yet; kForeign: another frame is.
Task<Result<void>> check_place_of_image(std::shared_ptr<LocalLog> log, LogPosition image);

}  // namespace varve
