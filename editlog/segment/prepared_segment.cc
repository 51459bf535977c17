#include "editlog/segment/prepared_segment.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/huge_page_buffer.h"
#include "base/result.h"
#include "editlog/format/segment_format.h"

namespace varve {
namespace {

// Makes the bytes of a prepared file, step by step.
class PreparedBytes {
 public:
  struct Part {
    std::uint64_t offset = 0;
    Bytes bytes;  // may be empty; they live until the next call
  };

  explicit PreparedBytes(const PreparationOptions& options)
      : table_(options.old_sectors.get()),
        pattern_from_(options.pattern_from),
        record_(make_preallocation_record(options.namespace_id, options.salt, options.file_bytes,
                                          table_ != nullptr ? kReusedLayout : kSegmentLayout)) {}

  std::uint64_t total() const { return record_.total_bytes(); }
  std::uint64_t offset() const { return offset_; }

  // What must be written into the next `step` bytes of the file.
  Part next(std::uint64_t step) {
    const std::uint64_t begin = offset_;
    offset_ = std::min(begin + step, end_of_region());
    if (begin < record_.file_bytes) return pattern(begin, offset_);
    return {begin, table_->bytes().subspan(begin - record_.file_bytes, offset_ - begin)};
  }

 private:
  // A reused file has three regions: the head, the old sectors and the table. No step spans two.
  // The head also stands alone when no pattern follows it.
  std::uint64_t end_of_region() const {
    const bool head_alone = table_ != nullptr || pattern_from_ > kFramesOffset;
    if (head_alone && offset_ < kFramesOffset) return kFramesOffset;
    return offset_ < record_.file_bytes ? record_.file_bytes : total();
  }

  // Old sectors between two that need the pattern get it too. One write is faster than many.
  Part pattern(std::uint64_t begin, std::uint64_t end) {
    while (begin < end && stays(begin)) begin += kSectorBytes;
    while (begin < end && stays(end - kSectorBytes)) end -= kSectorBytes;
    if (begin == end) return {};
    if (!block_ || block_->bytes().size() < end - begin) block_.emplace(end - begin);
    const MutableBytes bytes = block_->bytes().first(end - begin);
    fill_unwritten(record_.namespace_id, record_.salt, begin, bytes);
    if (begin == 0) fill_head(bytes.first(kFramesOffset));
    return {begin, bytes};
  }

  bool stays(std::uint64_t offset) const {
    if (offset >= kFramesOffset && offset < pattern_from_) return true;
    return table_ != nullptr && table_->has_entry(offset);
  }

  // The head of a prepared file is all zeros but for the preallocation record.
  void fill_head(MutableBytes head) const {
    std::ranges::fill(head, std::byte{0});
    std::memcpy(head.data() + kPreallocationOffset, &record_, sizeof(record_));
  }

  OldSectors* table_;
  std::uint64_t pattern_from_;
  PreallocationRecord record_;
  std::uint64_t offset_ = 0;
  // It grows with the steps, so that only large steps ask for a huge page.
  std::optional<HugePageBuffer> block_;
};

// The length of a write at `offset` that ends at a multiple of `step` on the device. An offset in
// the file is not enough for that, because a file may begin at any block. Later appends are faster
// on a virtual disk when the first writes were aligned.
std::uint64_t aligned_step(const std::vector<Extent>& extents, std::uint64_t offset,
                           std::uint64_t step) {
  const auto next = std::ranges::upper_bound(extents, offset, {}, &Extent::offset);
  const Extent extent = next == extents.begin() ? Extent() : *std::prev(next);
  const std::uint64_t on_device = extent.device_offset + (offset - extent.offset);
  return step - round_down(on_device % step, kPageBytes);
}

Task<Result<void>> write_all(File& file, const PreparationOptions& options) {
  PreparedBytes content(options);
  CO_TRY(co_await file.preallocate(content.total()));
  std::vector<Extent> extents;  // a file that takes one write needs none
  if (content.total() > kBlockBytesMax || options.next_step) extents = co_await file.extents();
  while (content.offset() < content.total()) {
    FillStep step;
    if (options.next_step) step = co_await options.next_step(content.offset());
    const PreparedBytes::Part part =
        content.next(aligned_step(extents, content.offset(), step.bytes));
    if (part.bytes.empty()) continue;
    std::vector<Bytes> pieces{part.bytes};
    CO_TRY(co_await file.write(part.offset, std::move(pieces)));
    if (step.synced && content.offset() < content.total()) CO_TRY(co_await file.sync());
  }
  co_return co_await file.sync();
}

Task<Result<void>> remove_if_there(Directory& directory, const std::string& name) {
  Result<void> removed = co_await directory.remove(name);
  if (!removed && removed.error().code() == ErrorCode::kNotFound) co_return ok();
  co_return removed;
}

Task<Result<kj::Own<File>>> fill_new(Directory& directory, const PreparationOptions& options) {
  const OpenMode mode{.write = true, .direct = options.direct};
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.create(options.name, mode));
  CO_TRY(co_await write_all(*file, options));
  co_return kj::mv(file);
}

Task<Result<kj::Own<File>>> fill_reused(Directory& directory, const PreparationOptions& options) {
  const OpenMode mode{.write = true, .direct = options.direct};
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory.open(options.reused, mode));
  CO_TRY(co_await write_all(*file, options));
  CO_TRY(co_await directory.rename(options.reused, options.name));
  // Error texts name the path under which a file was opened.
  co_return co_await directory.open(options.name, mode);
}

}  // namespace

Task<Result<PreparedSegment>> PreparedSegment::prepare(Directory& directory,
                                                       PreparationOptions options) {
  CHECK(options.file_bytes % kPageBytes == 0 &&
            options.file_bytes >= segment_file_bytes(kSectorBytes),
        options.file_bytes);
  const OldSectors* table = options.old_sectors.get();
  CHECK(table == nullptr || (!options.reused.empty() && table->salt() == options.salt &&
                             table->offset() == options.file_bytes));
  const std::string doing = fmt::format("preparing a segment of {} bytes", options.file_bytes);
  Result<void> removed = co_await remove_if_there(directory, options.name);
  if (!removed) co_return fail(removed.error().within(doing));
  const auto fill = options.reused.empty() ? fill_new : fill_reused;
  Result<kj::Own<File>> file = co_await fill(directory, options);
  if (!file) {
    // What is left over is harmless; that it could not be removed either would only hide the first
    // error.
    (void)co_await remove_if_there(directory, options.name);
    if (!options.reused.empty()) (void)co_await remove_if_there(directory, options.reused);
    co_return fail(file.error().within(doing));
  }
  co_return PreparedSegment(kj::mv(*file), std::move(options));
}

Task<Result<void>> PreparedSegment::write_header(SegmentHeader header) {
  CHECK(namespace_id() == header.namespace_id && header.self == header.compute_self());
  AlignedBuffer buffer(sizeof(header));
  std::memcpy(buffer.data(), &header, sizeof(header));
  std::vector<Bytes> pieces{buffer.span(0, sizeof(header))};
  co_return co_await file_->write_durably(0, std::move(pieces));
}

}  // namespace varve
