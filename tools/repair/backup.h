// `varve backup`: copies the committed frames and the newest image of a journal, while its writer
// goes on. A later run adds only what is new. See docs/operating/backup.md.
//
// Durable: the backup, when the task resolves. After a crash it restores at least the state of the
//          run before.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/task.h"
#include "tools/view/journal_console.h"
#include "varve/engine.h"

namespace varve {

struct BackupOptions {
  std::string place;
  std::string images;     // an absolute path; empty: the usual folder, or the journal nodes
  std::string directory;  // or the address of a store
  bool follow = false;    // the task ends only when the target is refused
  // See BackupPlan in running_backup.h.
  std::chrono::milliseconds interval = Options().backup_interval;
  std::optional<std::uint32_t> images_kept;
  std::function<Result<void>(const std::string&)> metrics;  // publishes them; may be empty
  // See backup_verify.h. Without `directory`, `place` names the backup.
  bool verify = false;
  std::optional<std::chrono::seconds> history;  // like images_kept
  bool forget = false;  // the journal drops the backup from its registry, and nothing is copied
  std::string host{};   // of this process
};

Task<Result<void>> back_up_journal(JournalConsole& console, BackupOptions options);

}  // namespace varve
