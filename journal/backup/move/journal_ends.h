// Chooses the two ends of a copy or a move by the kind of journal. No other file of journal/backup/
// asks for the kind.
//
// Threads: the event loop's. The options and the watcher outlive each result.
#pragma once

#include "journal/backup/copy/acknowledged_log.h"
#include "journal/backup/move/old_home.h"

namespace varve {

// Errors: kInvalidArgument: no journal can move between these two.
Result<void> check_ends(const JournalUrl& from, const JournalUrl& to);

// Like describe_acknowledged(), but it locks a directory to learn that all frames are committed.
Task<Result<AcknowledgedLog>> open_source(Seams seams, JournalUrl url,
                                          const TransferOptions& options, WorkWatcher& watcher);
Task<Result<kj::Own<OldHome>>> open_old_home(const Move& move);
Task<Result<kj::Own<JournalTarget>>> open_target(Seams seams, JournalUrl url, CopiedHistory history,
                                                 const TransferOptions& options,
                                                 WorkWatcher& watcher);
// Changes nothing. Precondition: `url` names a quorum or a store.
// Errors: kExists: a journal or a backup is there.
Task<Result<Vacancy>> look_at_target(Seams seams, JournalUrl url);

// Takes the address of a store, an absolute path, or file:///PATH. Errors: kInvalidArgument.
Result<JournalUrl> parse_backup_address(std::string_view text);

}  // namespace varve
