// Makes those checks of a load that need no code of the program, with the loader's own functions.
//
// Threads: the event loop's; the checks run on the workers.
// Memory:  some chunks and the table of clients. Timers and an RmStore's image are loaded whole
//          only when they are out of order.
#pragma once

#include <string>

#include "base/task.h"
#include "fsimage/image_reader.h"
#include "tools/view/viewer.h"

namespace varve {

// Also verifies each byte, and notes what it cannot check. kDamaged: no program would load it.
Task<Result<void>> check_loadable(Viewer& viewer, ImageReader& image);
// The same without the note. It returns what only the program can check, which may be nothing.
Task<Result<std::string>> check_loadable(Workers& workers, ImageReader& image);
// The same for Varve's own sections alone: timers, the table of clients, and own_sections.h.
Task<Result<void>> check_own_sections(Workers& workers, ImageReader& image);

}  // namespace varve
