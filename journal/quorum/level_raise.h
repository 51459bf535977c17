// Raises the log's feature version ("level") before the writer frames a record that needs it, such
// as a new version of the user's program (R85). Nothing above the feature version may be written,
// and a raise needs members that can read the new version (R46).
//
// Threads: the event loop's.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "base/task.h"
#include "journal/quorum/configuration_changes.h"
#include "journal/quorum/quorum_members.h"

namespace varve {

// Implements JournalWriter::need_level(). Checks only the journal nodes: the caller has checked the
// replicas. All references must outlive the task.
Task<Result<void>> raise_level_for_record(Clock& clock, QuorumMembers& members,
                                          ConfigurationChanges& changes, std::uint32_t level,
                                          bool force);

}  // namespace varve
