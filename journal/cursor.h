// The part of reading a log that is the same for all kinds of journal.
//
// Each kind of journal knows where its log starts, where the committed frames end, and how to fetch
// the frames after a txid. The journal passes such a plain reader to open_cursor(). The cursor
// checks that each frame continues the one before, stops at the caller's bound, and waits for new
// frames if the caller follows the log.
//
// The writer may purge the log at any moment, and readers do not delay a purge. A reader whose
// frames are purged gets ErrorCause::kPurged. A caller with an open journal then asks
// is_overtaken(), and continues from a newer image. A caller that reopens the journal for each
// attempt asks a PurgeRace.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "base/task.h"
#include "editlog/log/local_log.h"
#include "editlog/segment/frame_reader.h"
#include "journal/journal.h"
#include "varve/types.h"

namespace varve {

struct CursorRange {
  TxId after{};
  // The digest of the frame that ends at `after`. Without it the first frame is not checked, and
  // may begin below `after`.
  std::optional<Digest> digest{};
  std::optional<TxId> upto{};  // the frame that contains this txid is the last one
};

// Resolves when the journal's plain reader may have new frames.
using WaitForFrames = std::function<kj::Promise<Result<void>>()>;
// For a kind of journal that gets no notification of new frames.
WaitForFrames poll_for_frames(Clock& clock);

// Without `wait`, next() gives no frames at the end of the log. With it, next() waits there.
// Precondition: `frames` begins with the frame that holds range.after + 1.
kj::Own<FrameReader> open_cursor(kj::Own<FrameReader> frames, CursorRange range,
                                 WaitForFrames wait = nullptr);

// Checks that a reader can begin at `after`. `log` names the log in error texts.
// Errors: kNotFound: `after` is purged, or beyond the end; kDamaged: it is of another history.
Result<void> check_position(std::string_view log, LogPosition after, LogPosition start,
                            LogPosition end);
// Makes the kDamaged error for a position `after` that belongs to another history: the log has the
// digest `found` at that txid.
Error other_history(LogPosition after, Digest found);

// Opens a cursor on the committed frames of a log that this process has open. The log must outlive
// the cursor.
Task<Result<kj::Own<FrameReader>>> read_local_log(LocalLog& log, LogPosition after);

// Returns true if a read after `reached` failed because of a purge. The journal has then been
// refreshed, and knows its new start. Each true result needs a further purge, so a retry loop on
// this function needs no limit.
Task<bool> is_overtaken(Journal& journal, TxId reached, Error failure);

// Decides whether to repeat an attempt that did not find a file, an image or frames of a journal. A
// checkpoint first removes old images and then purges the log, so one checkpoint can make two
// attempts fail that begin at the same txid. Any further failure from that txid has another cause.
class PurgeRace {
 public:
  // `from`: the txid at which the failed attempt began to read, such as the start of the log.
  bool allows_another_attempt(const Error& failure, TxId from);

 private:
  std::optional<std::pair<TxId, bool>> furthest_;  // `from`, and whether the log was purged
};

}  // namespace varve
