// Detects that an operator has replaced the journal's history. `varve recover --new-lineage` lets
// one copy continue without the others, and raises that copy's lineage: the number of its history.
// A writer or a candidate must stop when a member has a higher lineage than its own (R65). Without
// this check, a voter that ran alone in the old lineage would still be a majority, and its writer
// would keep committing.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/wire/wire.h"

namespace varve {

// Asks the node at `address` for the state of its copy of `journal`. The request names the journal
// only by its name, so the node answers even if its copy has another lineage than `journal`.
// Errors: kForeign: the node has no journal of that name, or has an unrelated journal of that name,
// with another namespace id.
Task<Result<wire::CopyState>> look_at_any_lineage(Seams seams, std::string address,
                                                  JournalIdentity journal,
                                                  std::chrono::nanoseconds timeout);

// If `copy` has a higher lineage than `journal`, returns the error that forbids further writes.
std::optional<Error> superseded_by(const JournalIdentity& journal, const wire::CopyState& copy,
                                   const std::string& address);

}  // namespace varve
