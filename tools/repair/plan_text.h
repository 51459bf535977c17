// A plan as the operator reads it, and as the audit record keeps it.
#pragma once

#include <string>
#include <vector>

#include "journal/backup/restore/repair_plan.h"

namespace varve {

std::vector<std::string> plan_lines(const Inventory& all, const RepairPlan& plan);

}  // namespace varve
