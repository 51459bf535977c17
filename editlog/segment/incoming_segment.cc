#include "editlog/segment/incoming_segment.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/configuration_history.h"
#include "editlog/format/frame_chain.h"

namespace varve {
namespace {

constexpr std::uint64_t kStepsPerBlock = 16;

std::size_t block_bytes(const BackgroundPace& pace, std::uint64_t file_bytes) {
  return std::min<std::uint64_t>({kStepsPerBlock * pace.step_bytes(), kHugePageBytes, file_bytes});
}

}  // namespace

Task<Result<kj::Own<IncomingSegment>>> IncomingSegment::begin(Directory& directory,
                                                              BackgroundPace& pace,
                                                              PreparationOptions file,
                                                              SegmentHeader header,
                                                              Announced announced) {
  // The frames of a finalized file reach at least this far, whatever size its footer has.
  file.pattern_from = frames_end_max(announced.bytes);
  file.file_bytes =
      segment_file_bytes(std::max(announced.bytes, 2 * kFramesOffset) - kFramesOffset);
  CO_ASSIGN_OR_RETURN(PreparedSegment prepared,
                      co_await PreparedSegment::prepare(directory, std::move(file)));
  CO_TRY(co_await prepared.write_header(header));
  co_return kj::heap<IncomingSegment>(pace, kj::mv(prepared), header, announced);
}

IncomingSegment::IncomingSegment(BackgroundPace& pace, PreparedSegment file,
                                 const SegmentHeader& header, Announced announced)
    : pace_(pace),
      file_(kj::mv(file)),
      announced_(announced),
      contents_(header),
      block_(block_bytes(pace, file_.file_bytes())) {}

std::optional<std::string> IncomingSegment::objection(const std::vector<FramePtr>& frames) const {
  FrameChain chain(contents_.last(), contents_.header().lineage);
  std::uint64_t end = contents_.end();
  for (const FramePtr& frame : frames) {
    const FrameHeader& header = frame->header();
    if (auto broken = chain.objection(header)) return broken;
    if (header.rolls() != (header.first() == contents_.first()) || header.last() > announced_.last)
      return fmt::format("the frame at txid {} is not of this segment", header.first_txid);
    chain.advance(header);
    end += header.frame_bytes();
  }
  const bool is_last = chain.position().txid == announced_.last;
  const bool leaves_gap = is_last && end < frames_end_max(announced_.bytes);
  if (end > frames_end_max(file_.file_bytes()) || leaves_gap)
    return fmt::format("it was announced with {} bytes, and has another size", announced_.bytes);
  return std::nullopt;
}

Task<Result<void>> IncomingSegment::add(std::vector<FramePtr> frames) {
  CHECK(state_ != State::kOver, file_.name());
  state_ = State::kOver;  // until all is written
  if (const auto why = objection(frames))
    co_return fail(ErrorCode::kRefused, fmt::format("taking the segment from txid {}: {}",
                                                    contents_.first().value, *why));
  for (const FramePtr& frame : frames) {
    contents_.add(frame->header());
    if (auto configuration = configuration_in(frame->header(), frame->body()))
      configurations_.push_back(*std::move(configuration));
    for (Bytes rest = gather(frame->bytes()); !rest.empty(); rest = gather(rest))
      CO_TRY(co_await write_block());
  }
  const bool whole = contents_.last().txid == announced_.last;
  if (whole) CO_TRY(co_await write_block());
  state_ = whole ? State::kWhole : State::kOpen;
  co_return ok();
}

Bytes IncomingSegment::gather(Bytes bytes) {
  const std::size_t fitting = std::min(bytes.size(), block_.bytes().size() - gathered_);
  std::memcpy(block_.bytes().data() + gathered_, bytes.data(), fitting);
  gathered_ += fitting;
  return bytes.subspan(fitting);
}

// Each block is synced. Otherwise they gather in the disk's cache, and a promise waits for them
// all.
Task<Result<void>> IncomingSegment::write_block() {
  std::vector<Bytes> pieces{block_.bytes().first(gathered_)};
  CO_TRY(co_await file_.file().write_durably(block_offset_, std::move(pieces)));
  pace_.note_append(gathered_);
  block_offset_ += std::exchange(gathered_, 0);
  co_return ok();
}

kj::Own<SegmentWriter> IncomingSegment::take_writer() {
  CHECK(is_whole(), file_.name());
  state_ = State::kOver;
  std::string name = file_.name();
  const std::uint64_t file_bytes = file_.file_bytes();
  return SegmentWriter::resume(std::move(file_).take_file(), std::move(name), contents_,
                               file_bytes);
}

}  // namespace varve
