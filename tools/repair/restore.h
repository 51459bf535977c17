// `varve restore`: makes a journal of a new namespace from a backup, and does not change the
// backup. After an interruption the same call finishes the work. See docs/repair.md.
#pragma once

#include <optional>
#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

struct RestoreOptions {
  std::string backup;
  std::string place;
  std::string images;  // of the new journal, an absolute path; empty: "images" beside it
  std::optional<TxId> to;
  std::string by;  // user@host
};

Task<Result<void>> restore_journal(JournalConsole& console, RestoreOptions options);

}  // namespace varve
