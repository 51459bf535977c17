#include "tools/history/state_sections.h"

#include <cstdint>

#include "fsimage/section_plan.h"
#include "library/state/image/record_tap.h"

namespace varve {

std::vector<SectionInfo> StateSections::list() const {
  SectionPlan plan;
  machine_.save(view_, plan);
  return plan.sections();
}

void StateSections::read(std::string_view section, const std::function<void(Bytes)>& use) const {
  SectionPlan plan;
  machine_.save(view_, plan);
  for (const SectionPlan::Part& part : plan.parts())
    if (plan.sections()[part.section].name == section) RecordTap::read(part.produce, SIZE_MAX, use);
}

}  // namespace varve
