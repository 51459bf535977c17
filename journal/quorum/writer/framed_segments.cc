#include "journal/quorum/writer/framed_segments.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "editlog/format/segment_format.h"

namespace varve {

void FramedSegments::add(const FrameHeader& frame) {
  if (frame.rolls()) {
    if (!segments_.empty() && !segments_.back().name.last)
      segments_.back().name.last = segments_.back().last;
    segments_.push_back(SegmentInfo{SegmentName{frame.first(), std::nullopt},
                                    frame.first().previous(), kFramesOffset});
  }
  CHECK(!segments_.empty(), frame.first_txid);
  segments_.back().last = frame.last();
  segments_.back().bytes += frame.frame_bytes();
}

void FramedSegments::purge(TxId upto) {
  const auto kept = std::ranges::find_if(
      segments_, [upto](const SegmentInfo& segment) { return segment.last > upto; });
  segments_.erase(segments_.begin(),
                  kept == segments_.end() && !segments_.empty() ? kept - 1 : kept);
}

}  // namespace varve
