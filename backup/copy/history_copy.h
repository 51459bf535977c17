// The one way to copy the committed frames of a journal, with all checks: for backup, fetch, move
// and restore. A digest covers all frames before it, so one equal frame proves an equal history.
//
// Threads:   the event loop's.
// Invariant: a copy takes only frames that continue its own, and none above the end that was asked.
// Errors:    kNotFound and kBusy may pass when the journal is described again.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/task.h"
#include "editlog/log/local_log.h"
#include "journal/admin/journal_source.h"
#include "journal/admin/work_watcher.h"

namespace varve {

inline constexpr std::uint64_t kCopyBatchBytes = std::uint64_t{4} << 20;

// A log that takes frames of a journal that lives elsewhere, as it stands now.
struct CopiedLog {
  std::string address;  // for people
  LogPosition end;
  std::function<kj::Promise<Result<void>>(std::vector<FramePtr>)> append;
  // Only check_copy() needs these. `digest_at` takes a txid between `start` and `end`, and gives
  // zero when no frame ends there.
  TxId start;
  std::function<kj::Promise<Result<Digest>>(TxId)> digest_at;
};
// The log outlives the result.
CopiedLog as_copied_log(LocalLog& log, std::string address);

// Succeeds when the source has a frame that ends so.
// Errors: kDamaged: it has another one; kNotFound: its committed log does not reach there.
Task<Result<void>> check_in_source(JournalSource& source, LogPosition position);

// For a copy that reaches the end of the source. A shorter one passes: copy_frames() checks it.
// Errors: kExists: it is of another history; kBusy: it has frames that the journal lacks.
Task<Result<void>> check_copy(JournalSource& source, CopiedLog copy);

// Gives the copy the frames that it lacks up to `end`, in batches.
// Errors: kExists: it is of another history; kNotFound: the source's frames end before.
Task<Result<void>> copy_frames(JournalSource& source, CopiedLog copy, TxId end,
                               WorkWatcher& watcher, std::uint64_t batch_bytes = kCopyBatchBytes);

// The frames behind `after` up to `end`, with the same checks. For a few frames only.
Task<Result<std::vector<FramePtr>>> frames_between(JournalSource& source, LogPosition after,
                                                   TxId end);

Error different_histories(const std::string& copy, TxId txid);
// Copies the frame only when it is not aligned as a disk wants it.
FramePtr aligned_frame(const FrameView& view);

}  // namespace varve
