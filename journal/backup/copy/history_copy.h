// Copies the committed frames of a journal, and checks that the copy has the same history. Backup,
// fetch, move and restore all use these functions. A frame's digest covers all frames before it, so
// one equal frame proves an equal history.
//
// Threads:   the event loop's.
// Invariant: a copy takes only frames that continue its own, and none above the requested end.
// Errors:    after kNotFound or kBusy, a retry with a newly described journal may succeed.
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

// The destination of a copy. `start` and `end` are a snapshot, which `append` does not update.
struct CopiedLog {
  std::string address;  // for people
  LogPosition end;
  std::function<kj::Promise<Result<void>>(std::vector<FramePtr>)> append;
  // Only check_copy() needs these two. `digest_at` takes a txid between `start` and `end`, and
  // returns the digest of the frame that ends there, or a zero digest if no frame does.
  TxId start;
  std::function<kj::Promise<Result<Digest>>(TxId)> digest_at;
};
// `log` must outlive the result.
CopiedLog as_copied_log(LocalLog& log, std::string address);

// Succeeds if a frame of the source ends at `position`, with the same digest.
// Errors: kDamaged: the digest differs; kNotFound: the txid is outside the source's committed log.
Task<Result<void>> check_in_source(JournalSource& source, LogPosition position);

// Checks that a copy which reaches the source's end has the source's history. A shorter copy
// passes, because copy_frames() checks it when it appends.
// Errors: kExists: the copy has another history; kBusy: the copy has frames that the journal lacks.
Task<Result<void>> check_copy(JournalSource& source, CopiedLog copy);

// Appends the frames that the copy lacks, up to `end`, in batches.
// Errors: kExists: the copy has another history; kNotFound: the source's frames end before `end`.
Task<Result<void>> copy_frames(JournalSource& source, CopiedLog copy, TxId end,
                               WorkWatcher& watcher, std::uint64_t batch_bytes = kCopyBatchBytes);

// Returns the frames after `after` and up to `end`, with the checks of copy_frames(). Holds them
// all in memory, so use it only for a few frames.
Task<Result<std::vector<FramePtr>>> frames_between(JournalSource& source, LogPosition after,
                                                   TxId end);

Error different_histories(const std::string& copy, TxId txid);
// Returns a sector-aligned frame. Copies the bytes only if they are not aligned already.
FramePtr aligned_frame(const FrameView& view);

// Returns the header of the frame after `after`. Fails when the source gives no such frame.
Task<Result<FrameHeader>> header_behind(JournalSource& source, LogPosition after);

}  // namespace varve
