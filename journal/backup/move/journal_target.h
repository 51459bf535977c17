// What a journal is copied to: a directory, a store, or journal nodes. A later run continues an
// interrupted copy where it ended. If the source has purged that place, an unfinished move starts
// again at the start of the source.
//
// Threads: the event loop's.
// Durable: what append() and finish() resolved with.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/control.h"
#include "editlog/log/local_log.h"
#include "journal/admin/work_watcher.h"
#include "journal/backup/copy/image_transfer.h"
#include "journal/journal_url.h"

namespace varve {

// The last frames of a move make the target's disks the voters. They follow the txid `copied`, and
// end at `last`.
struct MoveEnd {
  TxId copied;
  LogPosition last;
};

// A place that a restore can fill.
struct Vacancy {
  std::uint64_t budget_bytes = 0;           // for log and images; 0: there is no limit
  std::optional<CopiedHistory> unfinished;  // of an interrupted move or restore
};

class JournalTarget {
 public:
  virtual ~JournalTarget() noexcept(false) {}

  // The disks of the target, as voters.
  virtual const std::vector<Member>& members() const = 0;
  virtual Epoch highest_epoch() const = 0;
  // True when an earlier run has finished the move that ends so.
  virtual bool has_arrived(const MoveEnd& end) const = 0;
  // True when a replica may lead there. begin() would fence that leader.
  virtual bool is_in_use(const MoveEnd& /*end*/) const { return false; }
  // Removes what an earlier run left above the source's end, and returns the frame behind which the
  // copy goes on. From now on only `epoch` appends.
  // Errors: kExists: the target holds more than the source, or another history.
  virtual kj::Promise<Result<LogPosition>> begin(Epoch epoch, Uuid writer,
                                                 LogPosition source_end) = 0;
  // Frames of the source that are committed there.
  virtual kj::Promise<Result<void>> append(std::vector<FramePtr> frames) = 0;
  // The last frames, of the epoch that begin() named. They are on all copies before any copy takes
  // them for committed.
  virtual kj::Promise<Result<void>> finish(std::vector<FramePtr> frames) = 0;
  virtual kj::Promise<Result<void>> close() = 0;
  // The log of a directory; nullptr for journal nodes.
  virtual LocalLog* log() = 0;
};

// Frames that the move adds behind the source's end: SegmentStart, Configuration, EpochStart.
inline constexpr std::uint64_t kMoveFrames = 3;

// Formats the directory, which is missing or empty, or goes on with what an earlier run left.
// Errors: kExists: it holds another history.
Task<Result<kj::Own<JournalTarget>>> open_directory_target(Seams seams, std::string path,
                                                           CopiedHistory history,
                                                           LocalLogOptions options);

// The same on every node that `url` names; all must answer.
Task<Result<kj::Own<JournalTarget>>> open_quorum_target(Seams seams, JournalUrl url,
                                                        CopiedHistory history,
                                                        std::chrono::nanoseconds patience,
                                                        WorkWatcher& watcher);

// The same for a shared directory, and for a store.
Task<Result<kj::Own<JournalTarget>>> open_shared_target(Seams seams, std::string path,
                                                        CopiedHistory history,
                                                        LocalLogOptions options);
Task<Result<kj::Own<JournalTarget>>> open_stored_target(Seams seams, JournalUrl url,
                                                        CopiedHistory history,
                                                        WorkWatcher& watcher);

// These change nothing. Errors: kExists: a journal or a backup is there.
Task<Result<Vacancy>> look_at_quorum_target(Seams seams, JournalUrl url);
Task<Result<Vacancy>> look_at_stored_target(Seams seams, JournalUrl url);

}  // namespace varve
