// Opens a journal for a backup or a fetch, with all that was acknowledged before the call (B14).
//
// A writer acknowledges a frame before readers learn that it is committed. If the writer stops in
// between, JournalKind::describe() ends below an acknowledged *tail*. The source of this file has
// that tail too, when no later writer can truncate it (B15).
//
// Threads: the event loop's.
// Memory:  the frames of the tail.
// Effects: no lock, no promise and no write. The newest segment of a directory may be synced.
#pragma once

#include <optional>
#include <string>

#include "journal/admin/journal_source.h"

namespace varve {

struct AcknowledgedLog {
  kj::Own<JournalSource> source;
  // Names the txids after the end of `source` that may be acknowledged. The code is kIo. The caller
  // copies the source, and then fails with this error. nullopt: nothing is missing.
  std::optional<Error> shortfall;
};

// Waits some seconds for a writer to commit a tail without proof.
// Errors: those of JournalKind::describe(). A minority of the nodes gives a shortfall instead.
Task<Result<AcknowledgedLog>> describe_acknowledged(Seams seams, JournalUrl url,
                                                    WorkWatcher& watcher);

// For the open log of the directory `path`. A journal node's copy may lag behind the other members.
std::optional<Error> shortfall_of(const LocalLog& log, const std::string& path);

}  // namespace varve
