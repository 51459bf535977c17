// The transactions that can still be read, but stand behind the end of the recovered log.
#pragma once

#include "journal/backup/restore/repair_work.h"
#include "tools/view/view_options.h"

namespace varve {

// Prints each of them once, as `varve log cat` does.
Task<Result<void>> print_dropped(Disk& disk, const Inventory& all, const RepairPlan& plan,
                                 ViewOptions format, DroppedLines take);

}  // namespace varve
