// `varve backup`: copies the committed frames and the newest image of a journal, while its writer
// goes on. A later run adds only what is new. See docs/repair.md.
//
// Durable: the backup, when the task resolves. After a crash it restores at least the state of the
//          run before.
#pragma once

#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"

namespace varve {

struct BackupOptions {
  std::string place;
  std::string images;     // an absolute path; empty: the usual folder, or the journal nodes
  std::string directory;  // gets the folders "journal" and "images"
};

Task<Result<void>> back_up_journal(JournalConsole& console, BackupOptions options);

}  // namespace varve
