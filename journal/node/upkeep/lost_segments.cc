#include "journal/node/upkeep/lost_segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

constexpr std::uint64_t kConfirmedBytesPerSecond = std::uint64_t{1} << 30;

Task<Result<std::uint64_t>> size_of_segment(Directory& folder, SegmentName name) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder.open(file_name(name), {}));
  co_return co_await file->size();
}

}  // namespace

Task<void> look_for_lost_segments(Disk& disk, JournalCopy& copy) {
  Result<kj::Own<Directory>> folder = co_await disk.open_directory(copy.directory());
  if (!folder) co_return;  // the probe of the disk reports that
  const std::shared_ptr<LocalLog> log = copy.log();
  const std::vector<SegmentInfo> segments = log->segments();
  for (const SegmentInfo& segment : segments) {
    if (!segment.name.last || segment.last <= copy.images().newest()) continue;
    const Result<std::uint64_t> size = co_await size_of_segment(**folder, segment.name);
    if (copy.failure() || copy.log() != log) co_return;
    const bool is_lost = size ? *size == 0 : size.error().code() == ErrorCode::kNotFound;
    // The scrub knows whether the log itself has removed the file meanwhile.
    if (is_lost) (void)co_await log->scrub(segment.name.first, kConfirmedBytesPerSecond);
  }
}

Task<Result<void>> check_files_of_copy(Disk& disk, std::string directory) {
  Result<kj::Own<Directory>> folder = co_await disk.open_directory(directory);
  Result<std::vector<std::string>> names = std::vector<std::string>();
  if (folder)
    names = co_await (*folder)->list();
  else if (folder.error().code() != ErrorCode::kNotFound)
    co_return ok();
  if (!names) co_return ok();
  const bool has_version = std::ranges::count(*names, kVersionFile) > 0;
  if (has_version && std::ranges::count(*names, kSlotsFile) > 0) co_return ok();
  co_return fail(ErrorCode::kDamaged,
                 fmt::format("{}/{} is missing: put it back, or replace this member", directory,
                             has_version ? kSlotsFile : kVersionFile));
}

bool has_lost_segment(JournalCopy& copy) {
  return std::ranges::any_of(copy.log()->damaged(), [&copy](const DamagedSegment& segment) {
    return !segment.in_progress && segment.last.txid > copy.images().newest();
  });
}

}  // namespace varve
