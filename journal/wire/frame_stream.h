// Frames from a journal node, in order and verified, for readers, for a node that was away, and for
// a repair.
//
// Errors: kClosed, kIo: ask another node; kNotFound: the node has purged them; kBusy: the node does
//         not have them yet; kForeign: the node has another history; kDamaged: the node sent
//         something else than the journal's frames.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/frame.h"
#include "journal/journal_identity.h"
#include "journal/wire/node_connection.h"

namespace varve {

// In `after`, it stands for any frame that ends at this txid.
inline LogPosition any_frame_at(TxId txid) {
  LogPosition position;
  position.txid = txid;
  return position;
}
// Whether `wanted`, one of `after`, means the frame at `held`.
inline bool means_frame(const LogPosition& wanted, const LogPosition& held) {
  return wanted.txid == held.txid &&
         (wanted.digest == held.digest || wanted == any_frame_at(held.txid));
}

class FrameStream {
 public:
  // Gives the frames behind the highest of `after` that the node holds. With durable_to.txid > 0:
  // up to that frame, committed or not. Otherwise: committed frames, and more as they come.
  static Task<Result<kj::Own<FrameStream>>> open(Seams seams, std::string address,
                                                 JournalIdentity journal,
                                                 std::vector<LogPosition> after,
                                                 LogPosition durable_to,
                                                 std::chrono::nanoseconds patience);
  FrameStream(Seams seams, kj::Own<StreamChannel> channel, JournalIdentity journal, LogPosition at,
              std::chrono::nanoseconds patience);

  const std::string& address() const { return channel_->peer(); }
  // The end of the last frame given out; before the first one, where the stream begins.
  const LogPosition& position() const { return at_; }
  TxId node_committed() const { return node_committed_; }

  // The next frames. None: the node lives, and has nothing new. kIo when nothing at all comes for
  // `patience`.
  Task<Result<std::vector<FramePtr>>> next();

 private:
  Seams seams_;
  kj::Own<StreamChannel> channel_;
  JournalIdentity journal_;
  LogPosition at_;
  TxId node_committed_;
  std::chrono::nanoseconds patience_;
};

// How often a node says on an idle stream that it is alive.
inline constexpr std::chrono::nanoseconds kSignOfLife = std::chrono::seconds(1);

}  // namespace varve
