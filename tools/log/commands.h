// The commands of `varve log`.
#pragma once

#include <optional>
#include <string>

#include "base/task.h"
#include "base/text/json_writer.h"
#include "tools/view/viewer.h"

namespace varve {

// `varve log cat`: prints every transaction of segments, in order, one line each.
// Prints the transactions whose digests hold. A torn tail is reported as a note, damage as a
// problem. Segments behind a damaged one are printed too.
Task<void> log_cat(Viewer& viewer);

// The second half of `varve log stat`, which reads every frame: counts and bytes by kind, epoch and
// minute, the writers, the largest transactions, missing txids, and the longest pauses.
// Runs log_stat(), then counts all places together. It goes on behind damage. Memory grows only
// with the rows that it prints.
Task<void> log_stat_and_counts(Viewer& viewer);

// `varve log diff A B`: finds the first transaction in which two logs differ.
// Of two paths. That one log ends earlier, or begins later, is no difference.
Task<void> log_diff(Viewer& viewer);

// `varve log export`: prints all that `varve log import` needs to write the same files again.
// Begins with the segment that holds --from, and ends with the frame that holds --to. --where
// chooses among the user's transactions. After an error the last entry is missing, so that the
// output cannot be imported.
Task<Result<void>> log_export(Viewer& viewer);

// `varve log follow`: prints transactions as they come.
// Without `from` it begins with the next transaction. Ends behind --to, when the reader of the
// output has gone, or when the next transaction is purged.
Task<Result<void>> log_follow(Viewer& viewer, std::string place, std::optional<TxId> from);

// `varve log stat`: prints the namespace of a log and the contents of its segments.
// Prints a line for the directory, then one for each segment. --json: an object for each.
Task<void> log_stat(Viewer& viewer);

// `varve log verify`: checks every byte of a journal directory, or of single segments.
// Prints a line for each finding and a summary. --json: an object for each finding, then one for
// the summary.
Task<void> log_verify(Viewer& viewer);
// The same, but it writes the lines of --json as one array, and prints only problems.
Task<void> list_log_findings(Viewer& viewer, JsonWriter& json);

}  // namespace varve
