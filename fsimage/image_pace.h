// Leaves a disk, or a line, to the log that uses it too.
#pragma once

#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "fsimage/image_directory.h"

namespace varve {

// While the log is busy the work on an image rests for a millisecond after each four.
// `log_progress` gives a number that changes whenever the log has done something. The clock
// outlives the pace.
Pace beside_log(Clock& clock, std::function<std::uint64_t()> log_progress);

}  // namespace varve
