#include "library/state/map_names.h"

#include <fmt/format.h>

#include <set>
#include <vector>

#include "base/result.h"
#include "fsimage/own_sections.h"
#include "fsimage/table_of_contents.h"
#include "library/records/map_set.h"

namespace varve {
namespace {

std::vector<std::string> names_of_maps(const StateMachine& machine) {
  std::vector<std::string> names;
  if (const auto* maps = dynamic_cast<const RecordMaps*>(&machine))
    for (const detail::RecordTable* map : detail::MapSet::of(*maps).maps())
      names.push_back(map->name());
  return names;
}

}  // namespace

Result<void> check_map_names_differ(const StateMachine& machine) {
  std::set<std::string> seen;
  for (const std::string& name : names_of_maps(machine))
    if (!seen.insert(name).second)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("two maps are named {:?}: give each map and each value a name of its "
                              "own; the timers NAME have the map NAME_timers",
                              name));
  return ok();
}

std::string defect_of_map_names(const StateMachine& machine) {
  for (const std::string& name : names_of_maps(machine))
    if (!section_defect({.id = 1, .name = name}).empty())
      return fmt::format(
          "a map is named {:?}, so no image can be written: rename the map to at most 64 bytes of "
          "[a-z0-9_]; the new program gets its records from the log",
          name);
  return "";
}

std::string clash_of_map_names(const StateMachine& machine) {
  for (const std::string& name : names_of_maps(machine))
    if (is_own_section(name) || name == kAnswersSection)
      return fmt::format(
          "a map is named {:?}, as a section of Varve is, so a load may lose its records: move "
          "them to a map of another name",
          name);
  return "";
}

}  // namespace varve
