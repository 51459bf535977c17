// `varve restore`: makes a journal of a new namespace from a backup, and does not change the
// backup. After an interruption the same call finishes the work. See docs/operating/backup.md.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/task.h"
#include "journal/admin/work_watcher.h"

namespace varve {

struct RestoreOptions {
  std::string backup;
  std::string place;
  std::string images;  // of the new journal, an absolute path; empty: "images" beside it
  std::optional<TxId> to;
  std::string by;                           // user@host
  std::optional<std::uint64_t> to_wall_us;  // instead of `to`
  // Gives an empty directory, through which a journal goes to nodes or to a store.
  std::function<Result<std::string>()> scratch;
  std::string archived;  // which of the journals of an archive, by the id of its store
  Epoch epoch_above{};
};

Task<Result<void>> restore_journal(WorkContext& context, RestoreOptions options);

}  // namespace varve
