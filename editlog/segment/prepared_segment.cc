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

// The head of a prepared file: all zeros but for the preallocation record.
void fill_head(const PreparationOptions& options, MutableBytes head) {
  std::fill(head.begin(), head.end(), std::byte{0});
  const PreallocationRecord record =
      make_preallocation_record(options.namespace_id, options.salt, options.file_bytes);
  std::memcpy(head.data() + kPreallocationOffset, &record, sizeof(record));
}

Task<Result<void>> write_all(File& file, const PreparationOptions& options) {
  CO_TRY(co_await file.preallocate(options.file_bytes));
  // It grows with the steps, so that only large steps ask for a huge page.
  std::optional<HugePageBuffer> block;
  for (std::uint64_t offset = 0; offset < options.file_bytes;) {
    std::uint64_t step = kBlockBytesMax;
    if (options.next_step) step = co_await options.next_step(offset);
    const std::size_t size = std::min(step, options.file_bytes - offset);
    if (!block || block->bytes().size() < size) block.emplace(size);
    const MutableBytes bytes = block->bytes().first(size);
    fill_unwritten(options.namespace_id, options.salt, offset, bytes);
    if (offset == 0) fill_head(options, bytes.first(kFramesOffset));
    std::vector<Bytes> pieces{bytes};
    CO_TRY(co_await file.write(offset, std::move(pieces)));
    offset += bytes.size();
    // Small steps must not gather in the disk's cache, where the next append would flush them all.
    if (step < kBlockBytesMax && offset < options.file_bytes) CO_TRY(co_await file.sync());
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

}  // namespace varve
