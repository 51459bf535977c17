// Writes the whole segments that a pull brings beside the log (protocol R24). They count for
// nothing until an append takes them in.
//
// Owns:    the disk work under way. It ends also when the pull has gone, since the loop would wait
//          for work that is dropped.
// Threads: the event loop's.
// Errors:  none changes the log.
#pragma once

#include <kj/async.h>

#include <memory>
#include <vector>

#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/append_request.h"
#include "journal/node/copy/reopening_log.h"

namespace varve {

class SegmentIntake {
 public:
  explicit SegmentIntake(const ReopeningLog& log) : log_(log) {}

  // `first` opens the segment, which follows the log's end. Null: its frames must come as appends.
  //
  // Each segment has one attempt. A pull that breaks off loses the whole file, so on a bad network
  // only appends get ahead.
  kj::Promise<std::shared_ptr<PulledSegment>> begin(FrameHeader first, SegmentInfo announced);
  // The next frames of the segment, in a pull by the order of `epoch`.
  kj::Promise<Result<void>> add(std::shared_ptr<PulledSegment> segment,
                                std::vector<FramePtr> frames, Epoch epoch);
  // Of the frame that was added last, to any segment.
  TxId reached() const { return reached_; }

 private:
  Task<std::shared_ptr<PulledSegment>> do_begin(FrameHeader first, SegmentInfo announced);
  Task<Result<void>> do_add(std::shared_ptr<PulledSegment> segment, std::vector<FramePtr> frames,
                            Epoch epoch);

  const ReopeningLog& log_;
  TxId attempted_;  // the first txid of the newest attempt
  TxId reached_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
