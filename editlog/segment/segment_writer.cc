#include "editlog/segment/segment_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/drop_guard.h"
#include "base/flag.h"
#include "base/result.h"
#include "editlog/format/frame_chain.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

std::shared_ptr<File> shared(kj::Own<File> file) {
  auto owner = std::make_shared<kj::Own<File>>(kj::mv(file));
  return {owner, owner->get()};
}

// Cuts frames into blocks of at most kBlockBytesMax.
class BlockCutter {
 public:
  explicit BlockCutter(const std::vector<Bytes>& pieces) : pieces_(pieces) {}

  bool at_end() const { return next_ == pieces_.size(); }
  std::vector<Bytes> cut() {
    std::vector<Bytes> block;
    for (std::size_t room = kBlockBytesMax; room > 0 && !at_end();) {
      const Bytes piece = pieces_[next_].subspan(done_in_next_);
      const Bytes part = piece.first(std::min(piece.size(), room));
      block.push_back(part);
      room -= part.size();
      done_in_next_ += part.size();
      if (part.size() == piece.size()) {
        ++next_;
        done_in_next_ = 0;
      }
    }
    return block;
  }

 private:
  const std::vector<Bytes>& pieces_;
  std::size_t next_ = 0;
  std::size_t done_in_next_ = 0;
};

std::uint64_t total_bytes(const std::vector<Bytes>& pieces) {
  std::uint64_t total = 0;
  for (Bytes piece : pieces) total += piece.size();
  return total;
}

struct FrameParts {
  explicit FrameParts(const std::vector<FramePtr>& frames) {
    for (const FramePtr& frame : frames) {
      headers.push_back(&frame->header());
      pieces.push_back(frame->bytes());
    }
  }
  std::vector<const FrameHeader*> headers;
  std::vector<Bytes> pieces;
};

}  // namespace

SegmentWriter::SegmentWriter(kj::Own<File> file, std::string name, SegmentContents contents,
                             std::uint64_t file_bytes, std::shared_ptr<OldSectors> old_sectors)
    : file_(shared(kj::mv(file))),
      name_(std::move(name)),
      contents_(std::move(contents)),
      file_bytes_(old_sectors ? old_sectors->offset() : file_bytes),
      old_sectors_(std::move(old_sectors)) {}

Task<Result<kj::Own<SegmentWriter>>> SegmentWriter::begin(PreparedSegment prepared,
                                                          SegmentHeader header) {
  CO_TRY(co_await prepared.write_header(header));
  std::string name = prepared.name();
  const std::uint64_t file_bytes = prepared.file_bytes();
  const std::uint64_t salt = prepared.salt();
  std::shared_ptr<OldSectors> old_sectors = prepared.old_sectors();
  std::shared_ptr<OldSectors> next_table = prepared.next_table();
  auto writer =
      kj::heap<SegmentWriter>(std::move(prepared).take_file(), std::move(name),
                              SegmentContents(header), file_bytes, std::move(old_sectors));
  writer->salt_ = salt;
  writer->next_table_ = std::move(next_table);
  co_return kj::mv(writer);
}

Task<Result<kj::Own<SegmentWriter>>> SegmentWriter::open_new(Directory& directory,
                                                             PreparedSegment prepared,
                                                             SegmentHeader header,
                                                             std::vector<FramePtr> frames,
                                                             RunOn where) {
  CHECK(!frames.empty() && frames.front()->header().rolls());
  CO_ASSIGN_OR_RETURN(kj::Own<SegmentWriter> writer, co_await begin(kj::mv(prepared), header));
  CO_TRY(co_await writer->append(std::move(frames), where));
  CO_TRY(co_await writer->publish(directory));
  co_return kj::mv(writer);
}

kj::Own<SegmentWriter> SegmentWriter::resume(kj::Own<File> file, std::string name,
                                             SegmentContents contents, std::uint64_t file_bytes,
                                             std::shared_ptr<OldSectors> old_sectors) {
  CHECK(contents.end() + contents.footer_bytes() <= file_bytes, contents.end(), file_bytes);
  return kj::heap<SegmentWriter>(kj::mv(file), std::move(name), std::move(contents), file_bytes,
                                 std::move(old_sectors));
}

std::uint64_t SegmentWriter::space() const {
  const std::uint64_t end_max = frames_end_max(file_bytes_);
  return end_max > contents_.end() ? end_max - contents_.end() : 0;
}

std::optional<Error> SegmentWriter::refusal() const {
  CHECK(!under_way_ && !finalized_, name_);
  return failure_;
}

void SegmentWriter::give_up(std::string_view doing) {
  failure_ = Error(ErrorCode::kIo,
                   fmt::format("{} {} was given up half-way: reopen the log", doing, name_));
}

Result<void> SegmentWriter::note(std::string_view doing, Result<void> result) {
  if (!result) failure_ = result.error().within(fmt::format("{} {}", doing, name_));
  return failure_ ? Result<void>(fail(*failure_)) : ok();
}

Task<Result<void>> SegmentWriter::append(std::vector<FramePtr> frames, RunOn where) {
  const FrameParts parts(frames);
  co_return co_await write_frames(parts.headers, parts.pieces, where);
}

std::optional<Result<void>> SegmentWriter::append_now(const std::vector<FramePtr>& frames) {
  if (auto error = refusal()) return Result<void>(fail(*std::move(error)));
  const FrameParts parts(frames);
  check_chain(parts.headers);
  CHECK(total_bytes(parts.pieces) <= space(), total_bytes(parts.pieces), space());
  if (!repeated_by(parts.pieces).empty()) return std::nullopt;
  std::optional<Result<void>> written = file_->write_durably_now(contents_.end(), parts.pieces);
  if (!written) return std::nullopt;
  if (written->has_value()) add_written(parts.headers, parts.pieces);
  return note("appending to", *std::move(written));
}

Task<Result<void>> SegmentWriter::append_views(std::vector<FrameView> frames) {
  std::vector<const FrameHeader*> headers;
  std::vector<Bytes> pieces;
  for (const FrameView& frame : frames) {
    headers.push_back(frame.header);
    pieces.push_back(frame.bytes());
  }
  co_return co_await write_frames(headers, pieces, RunOn::kDiskThread);
}

void SegmentWriter::check_chain(const std::vector<const FrameHeader*>& headers) const {
  FrameChain chain(contents_.last(), contents_.header().lineage);
  bool first = contents_.empty();
  for (const FrameHeader* header : headers) {
    const auto objection = chain.objection(*header);
    CHECK(!objection, objection.value_or(""));
    CHECK(header->namespace_id == contents_.header().namespace_id && header->rolls() == first,
          name_, header->first_txid);
    chain.advance(*header);
    first = false;
  }
}

Task<Result<void>> SegmentWriter::write_frames(const std::vector<const FrameHeader*>& headers,
                                               const std::vector<Bytes>& pieces, RunOn where) {
  if (auto error = refusal()) co_return fail(*std::move(error));
  check_chain(headers);
  CHECK(total_bytes(pieces) <= space(), total_bytes(pieces), space());
  const Flag under_way(under_way_);
  DropGuard operation([this] { give_up("appending to"); });
  Result<void> written = co_await write_pieces(pieces, where);
  if (written) add_written(headers, pieces);
  operation.finish();
  co_return note("appending to", std::move(written));
}

Task<Result<void>> SegmentWriter::write_pieces(const std::vector<Bytes>& pieces, RunOn where) {
  if (pieces.empty()) co_return ok();
  std::uint64_t offset = contents_.end();
  const bool giant = std::any_of(pieces.begin(), pieces.end(),
                                 [](Bytes piece) { return piece.size() > kBlockBytesMax; });
  const std::vector<std::uint64_t> repeated = repeated_by(pieces);
  if (!giant && repeated.empty()) co_return co_await file_->write_durably(offset, pieces, where);
  if (!repeated.empty()) {
    // These sectors would look unwritten. Rot in their frame would then pass for a torn write.
    const OldSectors::Part changed = old_sectors_->erase(repeated);
    std::vector<Bytes> entries{changed.bytes};
    CO_TRY(co_await file_->write(changed.offset, std::move(entries), where));
  }
  BlockCutter blocks(pieces);
  for (std::vector<Bytes> block = blocks.cut(); !block.empty(); block = blocks.cut()) {
    const std::uint64_t bytes = total_bytes(block);
    CO_TRY(co_await file_->write(offset, std::move(block), where));
    offset += bytes;
  }
  co_return co_await file_->sync();
}

void SegmentWriter::add_written(const std::vector<const FrameHeader*>& headers,
                                const std::vector<Bytes>& pieces) {
  if (next_table_) next_table_->enter(contents_.end(), pieces);
  for (const FrameHeader* header : headers) contents_.add(*header);
}

std::vector<std::uint64_t> SegmentWriter::repeated_by(const std::vector<Bytes>& pieces) const {
  if (!old_sectors_) return {};
  return old_sectors_->repeated_by(contents_.end(), pieces);
}

Task<Result<void>> SegmentWriter::publish(Directory& directory) {
  if (auto error = refusal()) co_return fail(*std::move(error));
  const Flag under_way(under_way_);
  DropGuard operation([this] { give_up("giving its name to"); });
  std::string name = in_progress_name(contents_.first());
  Result<void> done = co_await directory.rename(name_, name);
  if (done) {
    name_ = std::move(name);
    done = co_await directory.sync();
  }
  operation.finish();
  co_return note("giving its name to", std::move(done));
}

Task<Result<void>> SegmentWriter::finalize(Directory& directory, CutSteps steps) {
  if (auto error = refusal()) co_return fail(*std::move(error));
  CHECK(!contents_.empty() && name_ == in_progress_name(contents_.first()), name_);
  const Flag under_way(under_way_);
  DropGuard operation([this] { give_up("finalizing"); });
  Result<void> done = co_await write_footer();
  if (done) done = co_await clear_preallocation(steps);
  if (done) done = co_await rename_to_final(directory);
  finalized_ = done.has_value();
  operation.finish();
  co_return note("finalizing", std::move(done));
}

Task<Result<void>> SegmentWriter::write_footer() {
  const AlignedBuffer footer = contents_.footer();
  std::vector<Bytes> pieces{footer.span(0, contents_.footer_bytes())};
  co_return co_await file_->write_durably(contents_.end(), std::move(pieces));
}

Task<Result<void>> SegmentWriter::clear_preallocation(const CutSteps& steps) {
  const std::uint64_t final_bytes = contents_.end() + contents_.footer_bytes();
  if (old_sectors_) {
    CO_ASSIGN_OR_RETURN(file_bytes_, co_await file_->size());
  }
  while (true) {
    file_bytes_ -= std::min(steps.bytes, file_bytes_ - final_bytes);
    CO_TRY(co_await file_->truncate(file_bytes_));
    if (file_bytes_ == final_bytes) break;
    co_await steps.rest();
  }
  CO_TRY(co_await file_->sync());
  // Only now: without the record, a viewer expects the trailer at the end of the file.
  AlignedBuffer zeros(sizeof(PreallocationRecord));
  std::memset(zeros.data(), 0, sizeof(PreallocationRecord));
  std::vector<Bytes> pieces{zeros.span(0, sizeof(PreallocationRecord))};
  CO_TRY(co_await file_->write(kPreallocationOffset, std::move(pieces)));
  co_return co_await file_->sync();
}

Task<Result<void>> SegmentWriter::rename_to_final(Directory& directory) {
  std::string name = finalized_name(contents_.first(), contents_.last().txid);
  CO_TRY(co_await directory.rename(name_, name));
  name_ = std::move(name);
  co_return co_await directory.sync();
}

void SegmentWriter::check_invariants() const {
  contents_.check_invariants();
  CHECK(contents_.end() + contents_.footer_bytes() <= file_bytes_, contents_.end(), file_bytes_);
  CHECK(finalized_ || contents_.end() <= frames_end_max(file_bytes_), contents_.end(), file_bytes_);
}

}  // namespace varve
