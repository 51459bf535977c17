#include "editlog/verify/segment_sweep.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"

namespace varve {

Task<Result<std::size_t>> read_around_errors(File& file, std::uint64_t offset, MutableBytes out) {
  auto got = co_await file.read(offset, out);
  if (got || got.error().code() != ErrorCode::kIo) co_return got;
  std::ranges::fill(out, std::byte{0});
  for (std::size_t at = 0; at < out.size(); at += kSectorBytes) {
    got = co_await file.read(offset + at, out.subspan(at, std::min(kSectorBytes, out.size() - at)));
    if (!got && got.error().code() != ErrorCode::kIo) co_return got;
    if (got && *got < kSectorBytes) co_return at + *got;
  }
  co_return out.size();
}

Task<Result<std::vector<SweptFrame>>> SegmentSweep::next() {
  std::vector<SweptFrame> frames;
  CO_ASSIGN_OR_RETURN(std::uint64_t file_bytes, co_await file_.size());
  while (frames.empty() && offset_ + kSectorBytes <= file_bytes) {
    const std::size_t wanted = std::min(block_bytes_, file_bytes - offset_);
    const auto block = std::make_shared<AlignedBuffer>(wanted);
    CO_ASSIGN_OR_RETURN(const std::size_t got,
                        co_await read_around_errors(file_, offset_, block->span(0, wanted)));
    if (got < wanted) file_bytes = offset_ + got;  // a writer has finalized it meanwhile
    CO_ASSIGN_OR_RETURN(frames, take(block->span(0, got), block, file_bytes));
  }
  co_return frames;
}

Result<std::vector<SweptFrame>> SegmentSweep::take(Bytes block,
                                                   const std::shared_ptr<const void>& keep,
                                                   std::uint64_t file_bytes) {
  std::vector<SweptFrame> frames;
  block_bytes_ = kBlockBytesMax;
  while (block.size() >= kSectorBytes) {
    const auto header = load_as<FrameHeader>(block);
    const auto defect = check_header(header, header.namespace_id);
    if (defect == HeaderDefect::kNewerLayout)
      return fail(ErrorCode::kNewerLayout, fmt::format("{} at offset {}: {}; use that version",
                                                       file_.path(), offset_, to_string(*defect)));
    std::uint64_t step = kSectorBytes;
    if (!defect) {
      const std::uint64_t bytes = header.frame_bytes();
      if (bytes > block.size() && offset_ + bytes <= file_bytes) {
        block_bytes_ = std::max(block_bytes_, bytes);  // the next block begins with this frame
        break;
      }
      frames.push_back({offset_, header, nullptr});
      if (bytes <= block.size()) {
        const Bytes body = block.first(bytes).subspan(sizeof(header));
        if (digest_of(body) == header.body && padded_body_is_well_formed(header, body)) {
          frames.back().frame = std::make_shared<Frame>(keep, block.data());
          step = bytes;
        }
      }
    }
    offset_ += step;
    block = block.subspan(step);
  }
  return frames;
}

}  // namespace varve
