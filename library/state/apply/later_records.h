// What the frames beyond a state say about the transactions that the state has yet to apply, or has
// failed at (protocol R49, R153, R154, R156, R170).
//
// Threads:   the event loop's.
// Invariant: noting a frame again changes nothing.
#pragma once

#include <map>
#include <optional>

#include "editlog/format/control.h"
#include "editlog/segment/frame_reader.h"

namespace varve {

struct KnownSkip {
  Skip skip;
  TxId record;
};
// By the txid that no replica applies.
using SkippedTransactions = std::map<TxId, KnownSkip>;

class LaterRecords {
 public:
  // Returns the skip of this frame, unless its transaction was known to be skipped.
  std::optional<KnownSkip> note(const FrameView& frame);
  // A leader reads no frames, so it notes its own records here.
  void note(TxId txid, Epoch epoch, const Checksums& logged);
  // The state has passed this record.
  void pass(const KnownSkip& passed);

  const SkippedTransactions& skips() const { return skips_; }
  // The last record that voids all checksums before it; 0: none.
  TxId overridden_at() const { return overridden_at_; }
  // Whether a leader has applied this transaction of that epoch, and has gone on. Its skip would be
  // known by now.
  bool was_applied(TxId txid, Epoch epoch) const { return txid <= applied_ || epoch < served_; }
  // Whether the log shows that the leader of this epoch had that build. Build 0 is unknown.
  bool was_led_by(Epoch epoch, std::uint64_t build) const {
    return build != 0 && epoch == epoch_of_checksums_ && build == build_;
  }

 private:
  SkippedTransactions skips_;
  TxId overridden_at_;
  TxId last_checksums_;
  Epoch epoch_of_checksums_;  // these two are of that record
  std::uint64_t build_ = 0;
  TxId applied_;  // by a leader
  Epoch served_;  // the last one whose leader had the whole state
};

}  // namespace varve
