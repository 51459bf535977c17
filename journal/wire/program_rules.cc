#include "journal/wire/program_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/result.h"

namespace varve {
namespace {

// Why `replica` could not follow the upgrade. Empty: the replica could follow.
std::string why_left_behind(const wire::ProgramInfo& active, const wire::ReplicaInfo& replica) {
  const wire::ProgramInfo& program = replica.program;
  const bool raises = active.newest > active.version;
  if (raises && (active.newest < program.oldest || active.newest > program.newest))
    return fmt::format("cannot run version {}", active.newest);
  if (active.schema != active.schema_in_force && program.schema != active.schema)
    return "has another schema";
  return "";
}

}  // namespace

bool awaits_upgrade(const wire::ProgramInfo& program) {
  return program.newest > program.version || program.schema != program.schema_in_force;
}

std::vector<std::string> who_cannot_follow(const wire::ProgramInfo& active,
                                           const std::vector<wire::ReplicaInfo>& there,
                                           const std::vector<wire::ReplicaInfo>& away) {
  std::vector<std::string> lines;
  if (!awaits_upgrade(active)) return lines;
  for (const wire::ReplicaInfo& replica : there)
    if (const std::string why = why_left_behind(active, replica); !why.empty())
      lines.push_back(fmt::format("{} {}", replica.name, why));
  for (const wire::ReplicaInfo& replica : away)
    if (const std::string why = why_left_behind(active, replica); !why.empty())
      lines.push_back(fmt::format("{}, which is unreachable, {}", replica.name, why));
  return lines;
}

Result<void> check_none_is_newer(const wire::ProgramInfo& active, std::uint32_t level,
                                 const std::vector<wire::ReplicaInfo>& there,
                                 const std::vector<wire::ReplicaInfo>& away) {
  std::vector<std::string> lines;
  for (const auto* replicas : {&there, &away}) {
    for (const wire::ReplicaInfo& replica : *replicas) {
      const std::string who = replica.name + (replicas == &away ? ", which is unreachable," : "");
      if (replica.program.newest > std::max<std::uint32_t>(active.newest, 1))
        lines.push_back(fmt::format("{} brings version {}", who, replica.program.newest));
      else if (replica.level > level)
        lines.push_back(fmt::format("{} has a newer version of Varve", who));
    }
  }
  if (lines.empty()) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("the active replica has an older program, so update it first: {}",
                          fmt::join(lines, "; ")));
}

}  // namespace varve
