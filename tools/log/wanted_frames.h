// Walks through a log as the viewer's options say, and shows the progress.
#pragma once

#include <functional>
#include <string>

#include "tools/view/log_walk.h"
#include "tools/view/viewer.h"

namespace varve {

// With --recover, damage is a problem of the viewer and the walk goes on behind it.
Task<Result<kj::Own<LogWalk>>> open_walk(Viewer& viewer, std::string place);

// Calls `use` with each frame, from the start of the segment that holds --from up to the frame that
// holds --to. Ends early at an error of `use`, or when nobody reads the output.
Task<Result<void>> each_wanted_frame(Viewer& viewer, LogWalk& log,
                                     std::function<Result<void>(const FrameView&)> use);

}  // namespace varve
