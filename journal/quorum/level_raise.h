// A writer raises the log's level, because it wants to frame a record that needs it (R46, R85).
//
// Threads: the event loop's.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "base/task.h"
#include "journal/quorum/configuration_changes.h"
#include "journal/quorum/quorum_members.h"

namespace varve {

// As JournalWriter::need_level(). The caller has asked the replicas. All references outlive it.
Task<Result<void>> raise_level_for_record(Clock& clock, QuorumMembers& members,
                                          ConfigurationChanges& changes, std::uint32_t level,
                                          bool force);

}  // namespace varve
