// Copies a journal into a directory for the offline viewers, or moves it to another home, as from a
// directory to a quorum and back.
//
// The copy begins where the source begins and holds the same frames, byte for byte. A move then
// appends the first frames of a reign of its own, which make the new home's disks the voters.
// Images of the namespace stay valid. No resource manager can write to the new home until these
// frames are on all of its disks, because the configuration at the start names others.
//
// Threads: the event loop's.
// Errors:  what was copied stays; the same call goes on where it ended.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/recovery/local_log_options.h"
#include "journal/admin/journal_source.h"
#include "journal/admin/journal_target.h"
#include "journal/admin/work_watcher.h"
#include "journal/journal_url.h"
#include "journal/quorum/quorum_journal.h"

namespace varve {

struct TransferOptions {
  LocalLogOptions log;  // of the directory at either end
  QuorumOptions quorum;
  std::chrono::nanoseconds node_patience = std::chrono::seconds(30);  // with a node that is filled
  std::uint64_t batch_bytes = 4u << 20;
  // A folder with images of the journal that moves, beside those that the journal keeps itself.
  std::string images;
  std::string writer_name = "varve journal";
  std::string host;
};

struct Transferred {
  Uuid namespace_id;
  TxId first;        // in the copy
  LogPosition from;  // where the copy ended before this run
  LogPosition end;   // of the source
  bool moved_before = false;
};

// Copies the committed frames of `from` into the directory; a quorum goes on meanwhile. The viewers
// and LocalLog::open() take the copy. No resource manager can start on it, because its
// configuration does not name it.
Task<Result<Transferred>> fetch_journal(Seams seams, JournalUrl from, std::string directory,
                                        TransferOptions options, WorkWatcher& watcher);

// Between journals of different kinds, or between two stores, with the newest image. A directory
// must not be in use; the other kinds are fenced first.
Task<Result<Transferred>> move_journal(Seams seams, JournalUrl from, JournalUrl to,
                                       TransferOptions options, WorkWatcher& watcher);

// --- The parts of a copy ---
CopiedHistory history_of(const JournalSource& source);
// Opens the new home of the journal at `from`, and gives it the newest image.
Task<Result<kj::Own<JournalTarget>>> open_new_home(Seams seams, JournalSource& source,
                                                   JournalUrl from, JournalUrl to,
                                                   const TransferOptions& options,
                                                   WorkWatcher& watcher);
// Gives a target that ends at `at` the frames up to `end`.
Task<Result<void>> fill_target(JournalSource& source, JournalTarget& target, LogPosition at,
                               TxId end, const TransferOptions& options, WorkWatcher& watcher);
// The first record of these frames, if it is a SegmentStart that names a schema. A reign that only
// fenced or moved the journal did not know it.
Result<std::optional<SegmentStart>> schema_in(const std::vector<FrameView>& frames);

}  // namespace varve
