// How the frames of one append fall into segments.
#pragma once

#include <cstdint>
#include <vector>

#include "editlog/format/frame.h"

namespace varve {

// Frames for one segment: the one in progress, or (when the first frame rolls) a new one.
struct AppendGroup {
  std::vector<FramePtr> frames;
  bool rolls() const { return frames.front()->header().rolls(); }
  std::uint64_t bytes() const;
};
std::vector<AppendGroup> group_by_segment(std::vector<FramePtr> frames);

// The fewest writes in which no header calls a frame of its own write committed. Recovery takes
// `committed` as proof that those frames were durable, so such a write would look like damage when
// it is torn (protocol R6). Only a copy that is behind gets more than one write.
std::vector<std::vector<FramePtr>> split_where_committed(const std::vector<FramePtr>& frames);

}  // namespace varve
