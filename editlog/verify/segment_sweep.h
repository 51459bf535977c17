// Finds every frame in a file, whatever is damaged before it and behind it. A frame proves itself,
// and no sector of a body looks like a header (editlog/format/frame_mask.h).
//
// Threads: the event loop's.
// Memory:  one block, or one frame if that is larger.
// Errors:  kNewerLayout. Damage is no error, and neither is a sector that cannot be read.
#pragma once

#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/frame.h"

namespace varve {

// As File::read(), but a sector that fails with kIo reads as zeros.
Task<Result<std::size_t>> read_around_errors(File& file, std::uint64_t offset, MutableBytes out);

struct SweptFrame {
  std::uint64_t offset = 0;
  FrameHeader header;
  FramePtr frame;  // null: the header is good, and the body is not
};

class SegmentSweep {
 public:
  // `file` outlives it. Frames of any namespace are found.
  SegmentSweep(File& file, std::uint64_t offset) : file_(file), offset_(offset) {}

  // The next frames in the order of the file; none at its end.
  Task<Result<std::vector<SweptFrame>>> next();

 private:
  Result<std::vector<SweptFrame>> take(Bytes block, const std::shared_ptr<const void>& keep,
                                       std::uint64_t file_bytes);

  File& file_;
  std::uint64_t offset_;
  std::uint64_t block_bytes_ = kBlockBytesMax;
};

}  // namespace varve
