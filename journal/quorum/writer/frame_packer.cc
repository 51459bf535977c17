#include "journal/quorum/writer/frame_packer.h"

#include <cstring>

#include "base/check.h"

namespace varve {

FramePtr FramePacker::pack(const Frame& frame) {
  const Bytes bytes = frame.bytes();
  CHECK(bytes.size() <= kFrameBytesMax, bytes.size());
  if (!block_ || used_ + bytes.size() > block_->capacity()) {
    block_ = blocks_->take(kBlockBytes);
    used_ = 0;
  }
  std::byte* place = block_->data() + used_;
  std::memcpy(place, bytes.data(), bytes.size());
  used_ += bytes.size();
  return std::make_shared<const Frame>(block_, place);
}

}  // namespace varve
