// Finds the log that a new writer in a shared directory continues, and looks at it without changing
// anything.
#pragma once

#include <kj/memory.h>

#include <optional>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/slots.h"
#include "editlog/recovery/log_inspection.h"
#include "journal/shared/shared_directory.h"

namespace varve {

// The log of one epoch as its directory shows it.
struct SharedPredecessor {
  SharedEpochRecord record;
  kj::Own<Directory> directory;
  LogStart log_start;  // of the epoch's own log
  RecoveryPlan plan;   // what is proven of it

  // Where the whole log begins.
  LogPosition start() const {
    return record.has_older_segments() ? record.start : log_start.position;
  }
  // The end of the finalized segments before the first unfinished one.
  LogPosition finalized_end() const;
};

// The highest epoch below `below` that has begun: at least one of its own frames is proven.
// nullopt: there is none. Its writer may still be at work, and we may or may not see what it
// appends.
// Errors: those of recovery (docs/internals/recovery.md). kDamaged also when frames are missing
//         that were announced as committed.
Task<Result<std::optional<SharedPredecessor>>> find_predecessor(SharedDirectory& shared,
                                                                Epoch below);
// The same for this one epoch, and without a second look after an error.
Task<Result<std::optional<SharedPredecessor>>> find_begun_log(SharedDirectory& shared, Epoch epoch);

}  // namespace varve
