// Carries out a plan: segments, images, the dropped transactions, the audit record, and the swap.
//
// Durable: everything, when it resolves. See file_swap.h for what a crash leaves.
#pragma once

#include <string>
#include <vector>

#include "tools/repair/repair_plan.h"

namespace varve {

// `by` and `lines` are for the audit record. Precondition: the target is locked, or fenced.
Task<Result<void>> carry_out(JournalConsole& console, const Inventory& all, const RepairPlan& plan,
                             std::string by, std::vector<std::string> lines);

}  // namespace varve
