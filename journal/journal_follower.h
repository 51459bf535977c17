// Follows the committed frames of a journal that others write.
//
// Threads: the event loop's.
// Errors:  of next(), which waits for frames: kIo: call again; kNotFound: purged before they were
//          read; kDamaged, kForeign: another history.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/task.h"
#include "editlog/segment/frame_reader.h"
#include "journal/journal.h"

namespace varve {

struct FollowFrom {
  Uuid namespace_id;                 // nil: of the journal that is there
  std::optional<LogPosition> after;  // the first frame must continue this one
  // Without `after`: the first transaction that is wanted; nullopt: the next one that comes. The
  // frames begin with a segment, because the schema stands there. So older ones come too.
  std::optional<TxId> txid = TxId{1};
  // The follower may give a frame before it knows that the frame is committed. When a crash or a
  // new writer cuts that frame off, next() ends with kDamaged.
  bool also_uncommitted = false;
};

// The addresses of the nodes that say now that more than this txid is committed.
using MembersAhead = std::function<std::vector<std::string>(TxId)>;

class JournalFollower : public FrameReader {
 public:
  // To be called first. Returns where the log begins, and how far next() is known to get at once.
  virtual Task<Result<JournalStatus>> begin() = 0;
};

}  // namespace varve
