// Compares the end of restored files with the ends of all other members (protocol R143).
//
// Threads: the event loop's.
// Errors:  a member that does not answer is asked again, for ever.
#pragma once

#include <chrono>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/copy/journal_copy.h"

namespace varve {

// Resolves when the files count as originals. `copy` must outlive the task. `patience`: for each
// answer. Precondition: copy.restored().wait().
Task<void> compare_with_members(Seams seams, JournalCopy& copy, std::chrono::nanoseconds patience);

}  // namespace varve
