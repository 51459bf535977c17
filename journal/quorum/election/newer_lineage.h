// Finds out whether an operator has let another copy continue in a new lineage. A writer or a
// candidate stops when a member has the journal in a higher lineage (R65). The sole voter of the
// old lineage is a majority by itself, so nothing else would stop its writer.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/wire/wire.h"

namespace varve {

// Asks the node at `address` for the state of its copy, whatever its lineage. Errors: kForeign: the
// node has no copy with this journal's namespace.
Task<Result<wire::CopyState>> look_at_any_lineage(Seams seams, std::string address,
                                                  JournalIdentity journal,
                                                  std::chrono::nanoseconds timeout);

// If `copy` has a higher lineage than `journal`, returns the error that forbids further writes.
std::optional<Error> superseded_by(const JournalIdentity& journal, const wire::CopyState& copy,
                                   const std::string& address);

}  // namespace varve
