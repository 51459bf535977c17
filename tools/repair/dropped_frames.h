// The transactions that can still be read, but stand behind the end of the recovered log.
#pragma once

#include <functional>
#include <string>

#include "tools/repair/repair_plan.h"
#include "tools/view/view_options.h"

namespace varve {

// Takes the next lines. It returns false when it wants no more.
using DroppedLines = std::function<kj::Promise<Result<bool>>(const std::string& lines)>;

// Prints each of them once, as `varve log cat` does.
Task<Result<void>> print_dropped(Disk& disk, const Inventory& all, const RepairPlan& plan,
                                 ViewOptions format, DroppedLines take);

}  // namespace varve
