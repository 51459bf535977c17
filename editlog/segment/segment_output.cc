#include "editlog/segment/segment_output.h"

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

kj::Promise<Result<void>> write_at(File& file, std::uint64_t offset, Bytes bytes) {
  return file.write(offset, {bytes});
}

}  // namespace

Task<Result<void>> SegmentOutput::append(std::vector<FramePtr> frames) {
  const std::uint64_t offset = contents_.end();
  std::vector<Bytes> pieces;
  for (const FramePtr& frame : frames) {
    contents_.add(frame->header());
    pieces.push_back(frame->bytes());
  }
  co_return co_await file_->write(offset, std::move(pieces));
}

std::string SegmentOutput::name() const {
  return space_ ? in_progress_name(contents_.first())
                : finalized_name(contents_.first(), contents_.last().txid);
}

Task<Result<void>> SegmentOutput::finish() {
  std::string head(as_text(bytes_of(contents_.header())));
  if (space_) {
    CO_TRY(co_await write_unwritten_space());
    head.resize(kPreallocationOffset);
    head += as_text(bytes_of(*space_));
  } else {
    const AlignedBuffer footer = contents_.footer();
    CO_TRY(co_await write_at(*file_, contents_.end(), footer.span(0, contents_.footer_bytes())));
  }
  head.resize(kFramesOffset);
  CO_TRY(co_await write_at(*file_, 0, as_bytes(head)));
  co_return co_await file_->sync();
}

Task<Result<void>> SegmentOutput::write_unwritten_space() {
  if (contents_.end() > frames_end_max(space_->file_bytes))
    space_ = make_preallocation_record(space_->namespace_id, space_->salt,
                                       segment_file_bytes(contents_.frame_bytes()));
  AlignedBuffer block(kBlockBytesMax);
  for (std::uint64_t at = contents_.end(); at < space_->file_bytes; at += kBlockBytesMax) {
    const MutableBytes part =
        block.span(0, std::min<std::uint64_t>(kBlockBytesMax, space_->file_bytes - at));
    fill_unwritten(space_->namespace_id, space_->salt, at, part);
    CO_TRY(co_await write_at(*file_, at, part));
  }
  co_return ok();
}

}  // namespace varve
