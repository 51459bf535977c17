// Which replicas would be left behind when the active one puts its program in force: its schema
// (protocol R83), or its version too (R85). Pure.
#pragma once

#include <string>
#include <vector>

#include "journal/wire/wire.h"

namespace varve {

// The log has an older version than the program's newest, or another schema.
bool awaits_upgrade(const wire::ProgramInfo& program);

// One line for each of these replicas that could not follow.
std::vector<std::string> who_cannot_follow(const wire::ProgramInfo& active,
                                           const std::vector<wire::ReplicaInfo>& there,
                                           const std::vector<wire::ReplicaInfo>& away);

}  // namespace varve
