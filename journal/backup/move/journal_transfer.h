// Copies a journal into a directory for the offline viewers, or moves it to another home, as from a
// directory to a quorum and back.
//
// The copy begins where the source begins and holds the same frames, byte for byte. A move opens
// the new home, fences the old one, copies the log, closes the old home for good, and gives the new
// one the last frames. These begin a term of the move's own, and make the new home's disks the
// voters. No resource manager can write to the new home until they are on all of its disks, because
// the configuration at the start names others. Images of the namespace stay valid.
//
// Threads: the event loop's.
// Errors:  what was copied stays; the same call goes on where it ended.
#pragma once

#include <chrono>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/recovery/local_log_options.h"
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
// configuration does not name it. If acknowledged transactions may be missing, the call copies what
// there is, and then fails (B14).
Task<Result<Transferred>> fetch_journal(Seams seams, JournalUrl from, std::string directory,
                                        TransferOptions options, WorkWatcher& watcher);

// Between journals of different kinds, or between two stores, with the newest image. A directory
// must not be in use; the other kinds are fenced first.
Task<Result<Transferred>> move_journal(Seams seams, JournalUrl from, JournalUrl to,
                                       TransferOptions options, WorkWatcher& watcher);

}  // namespace varve
