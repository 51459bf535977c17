// Carries out a plan: segments, images, the dropped transactions, the audit record, and the swap.
//
// Durable: everything, when it resolves. See file_swap.h for what a crash leaves.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "journal/backup/restore/repair_plan.h"

namespace varve {

// Takes the next lines. It returns false when it wants no more.
using DroppedLines = std::function<kj::Promise<Result<bool>>(const std::string& lines)>;

// Prints the transactions that the plan drops. Only a plan that loses some needs one.
using DroppedPrinter = std::function<Task<Result<void>>(DroppedLines)>;

// `by` and `lines` are for the audit record. Precondition: the target is locked, or fenced.
Task<Result<void>> carry_out(WorkContext& context, const Inventory& all, const RepairPlan& plan,
                             std::string by, std::vector<std::string> lines,
                             DroppedPrinter print_dropped = nullptr);

}  // namespace varve
