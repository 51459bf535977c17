// `varve journal close`: ends a journal of any kind, and may remove its files. See
// docs/operating/members.md.
#pragma once

#include <functional>
#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

struct CloseOptions {
  std::string journal;  // the address
  bool remove = false;
  bool dry_run = false;
  bool yes = false;
  std::function<std::string()> typed;  // waits for a line of the operator
  std::string host;                    // of this process
};

// Also fails when the journal is closed, and a node has not learned of that or keeps its files.
Task<Result<void>> close_as_asked(JournalConsole& console, CloseOptions options);

}  // namespace varve
