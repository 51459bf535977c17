// Finds out whether an operator has let another copy go on without this one (protocol R65). The
// sole voter of the old lineage is a majority by itself, so nothing else would stop its writer.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/wire/wire.h"

namespace varve {

// The copy at that address, of whichever lineage. kForeign: it is of another namespace.
Task<Result<wire::CopyState>> look_at_any_lineage(Seams seams, std::string address,
                                                  JournalIdentity journal,
                                                  std::chrono::nanoseconds patience);

// Why nobody may write to `journal` any more, when that copy is of a higher lineage.
std::optional<Error> superseded_by(const JournalIdentity& journal, const wire::CopyState& copy,
                                   const std::string& address);

}  // namespace varve
