// Finds the replicas that could not follow an upgrade of the user's program. The active replica
// activates its schema only when all replicas of the last day have that schema (R83), and a new
// version only when all of them can run it (R85). Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "journal/wire/wire.h"
#include "varve/error.h"

namespace varve {

// True if the log has an older version than the program's newest, or another schema.
bool awaits_upgrade(const wire::ProgramInfo& program);

// Returns one line of text for each replica in `there` or `away` that could not follow the upgrade.
std::vector<std::string> who_cannot_follow(const wire::ProgramInfo& active,
                                           const std::vector<wire::ReplicaInfo>& there,
                                           const std::vector<wire::ReplicaInfo>& away);

// Fails with kRefused if a replica has a newer program or a newer Varve than the active replica,
// which could not activate that newer version. The error names those replicas. `level` is the
// highest feature version that the active replica supports.
Result<void> check_none_is_newer(const wire::ProgramInfo& active, std::uint32_t level,
                                 const std::vector<wire::ReplicaInfo>& there,
                                 const std::vector<wire::ReplicaInfo>& away);

}  // namespace varve
