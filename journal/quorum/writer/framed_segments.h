// The segments of a quorum's log, as its writer has framed them. Every member has the same ones,
// but for those that it still has to get.
#pragma once

#include <utility>
#include <vector>

#include "editlog/format/frame.h"
#include "editlog/log/local_log.h"
#include "varve/types.h"

namespace varve {

class FramedSegments {
 public:
  // Those of the log that the writer continues.
  explicit FramedSegments(std::vector<SegmentInfo> segments) : segments_(std::move(segments)) {}

  // Oldest first.
  const std::vector<SegmentInfo>& all() const { return segments_; }

  // Precondition: the frame continues the newest segment, or rolls.
  void add(const FrameHeader& frame);
  // The members have removed the segments that end at or below `upto`. The newest one stays, as on
  // the members.
  void purge(TxId upto);

 private:
  std::vector<SegmentInfo> segments_;
};

}  // namespace varve
