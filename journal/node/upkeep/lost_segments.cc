#include "journal/node/upkeep/lost_segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "editlog/recovery/start_check.h"
#include "journal/lost_journal.h"

namespace varve {
namespace {

constexpr std::uint64_t kConfirmedBytesPerSecond = std::uint64_t{1} << 30;

Task<Result<std::uint64_t>> size_of_segment(Directory& folder, SegmentName name) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder.open(file_name(name), {}));
  co_return co_await file->size();
}

Task<Result<void>> identify_copy(Disk& disk, std::string directory) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await disk.open_directory(directory));
  CO_TRY(co_await check_log_identity(*folder, std::nullopt));
  co_return ok();
}

// Appends go on meanwhile. To the check they look like a hole or a lost tail above `end`.
Task<Result<void>> try_start(Disk& disk, JournalCopy& copy) {
  const std::shared_ptr<LocalLog> log = copy.log();
  const LogPosition end = log->end();
  LocalLogOptions options;
  options.on_damage = DamagePolicy::kServe;
  options.end_behind_hole = false;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await disk.open_directory(copy.directory()));
  CO_ASSIGN_OR_RETURN(const CheckedLog found,
                      co_await check_log(*folder, options, log->namespace_id()));
  CO_TRY(check_reaches(copy.directory(), found.plan.end, end));
  if (found.identity.slots->state().tail_unknown || (found.plan.tail_lost && log->end() == end))
    co_return fail(ErrorCode::kDamaged, fmt::format("the log of {} is corrupt after txid {}",
                                                    copy.directory(), found.plan.end.txid.value));
  for (const auto& segment : found.plan.segments)
    if (const auto* range = std::get_if<DamagedRange>(&segment);
        range != nullptr && range->last.txid > copy.images().newest())
      co_return fail(ErrorCode::kDamaged, range->damage.what);
  co_return ok();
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
  const Result<void> found = co_await identify_copy(disk, std::move(directory));
  if (found || !blames_the_journal(found.error())) co_return ok();
  co_return fail(ErrorCode::kDamaged, found.error().text());
}

Task<Result<void>> check_start_of_copy(Seams seams, JournalCopy& copy) {
  const auto attempt = [&] { return try_start(seams.disk, copy); };
  co_return co_await confirm_failed_start(seams.clock, attempt);
}

bool has_lost_segment(JournalCopy& copy) {
  return std::ranges::any_of(copy.log()->damaged(), [&copy](const DamagedSegment& segment) {
    return !segment.in_progress && segment.last.txid > copy.images().newest();
  });
}

}  // namespace varve
