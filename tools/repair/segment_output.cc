#include "tools/repair/segment_output.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {

Task<Result<void>> SegmentOutput::add(std::vector<FramePtr> frames) {
  const FrameHeader& first = frames.front()->header();
  if (first.rolls()) {
    CO_TRY(co_await close(Newest::kNo));
    const FilePath path{folder_, in_progress_name(first.first())};
    CO_ASSIGN_OR_RETURN(file_, co_await swap_.stage(path));
    contents_.emplace(
        make_segment_header(first.namespace_id, first.lineage, first.first(), first.previous));
  }
  CHECK(contents_.has_value(), first.first_txid);
  const std::uint64_t offset = contents_->end();
  std::vector<Bytes> pieces;
  for (const FramePtr& frame : frames) {
    contents_->add(frame->header());
    pieces.push_back(frame->bytes());
  }
  co_return co_await file_->write(offset, std::move(pieces));
}

Task<Result<void>> SegmentOutput::close(Newest newest) {
  if (!contents_) co_return ok();
  const SegmentContents contents = *std::exchange(contents_, std::nullopt);
  std::vector<std::byte> head(kFramesOffset);
  std::vector<std::byte> tail;
  std::ranges::copy(bytes_of(contents.header()), head.begin());
  if (newest == Newest::kNo && contents.last().txid <= committed_) {
    const AlignedBuffer footer = contents.footer();
    tail.assign(footer.data(), footer.data() + contents.footer_bytes());
    swap_.rename_last(finalized_name(contents.first(), contents.last().txid));
  } else {
    const PreallocationRecord record =
        make_preallocation_record(contents.header().namespace_id, random_.uuid().low,
                                  segment_file_bytes(contents.frame_bytes()));
    std::ranges::copy(bytes_of(record), head.begin() + kPreallocationOffset);
    tail.resize(record.file_bytes - contents.end());
    fill_unwritten(record.namespace_id, record.salt, contents.end(), tail);
  }
  CO_TRY(co_await file_->write(0, std::vector<Bytes>(1, Bytes(head))));
  CO_TRY(co_await file_->write(contents.end(), std::vector<Bytes>(1, Bytes(tail))));
  co_return co_await file_->sync();
}

}  // namespace varve
