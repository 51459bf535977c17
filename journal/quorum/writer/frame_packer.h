// Copies small frames side by side, to save memory: the buffer that a frame was made in, or came
// in, may be forty times as large as the frame.
//
// Owns:    the block that is being filled. A block is used again when no frame in it is needed any
//          more.
// Threads: the event loop's.
#pragma once

#include <cstddef>
#include <memory>

#include "base/buffer_cache.h"
#include "editlog/format/frame.h"

namespace varve {

class FramePacker {
 public:
  static constexpr std::size_t kBlockBytes = 256u << 10;
  // Larger frames fill most of their own buffer, and cost too much to copy.
  static constexpr std::uint64_t kFrameBytesMax = 32u << 10;

  // The same frame in another place. Precondition: it has at most kFrameBytesMax bytes.
  FramePtr pack(const Frame& frame);

 private:
  std::shared_ptr<BufferCache> blocks_ = std::make_shared<BufferCache>(2 * kBlockBytes);
  std::shared_ptr<AlignedBuffer> block_;
  std::size_t used_ = 0;
};

}  // namespace varve
