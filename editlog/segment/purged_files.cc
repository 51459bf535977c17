#include "editlog/segment/purged_files.h"

#include <fmt/format.h>

#include <utility>

#include "base/gradual_removal.h"
#include "base/result.h"
#include "editlog/format/directory_survey.h"

namespace varve {

Task<Result<void>> PurgedFiles::keep(SegmentName segment, std::shared_ptr<OldSectors> table) {
  std::string name = fmt::format("edits_purged_{}{}", segment.first.value, kTemporarySuffix);
  CO_TRY(co_await directory_.rename(file_name(segment), name));
  // Or a crash could leave the bytes of a new segment under the name of the old one.
  Result<void> synced = co_await directory_.sync();
  if (synced)
    files_.push_back({std::move(name), std::move(table)});
  else
    (void)co_await directory_.remove(std::move(name));
  co_return synced;
}

PurgedFiles::Kept PurgedFiles::take() {
  if (files_.empty()) return {};
  Kept file = std::move(files_.back());
  files_.pop_back();
  return file;
}

Task<void> PurgedFiles::remove_one(std::function<bool()> is_awaited) {
  if (empty()) co_return;
  const std::function<bool(std::uint64_t)> is_behind = [&](std::uint64_t) { return is_awaited(); };
  const std::string name = take().name;
  (void)co_await remove_gradually(directory_, name, clock_, is_behind);
}

Task<void> PurgedFiles::remove_all() {
  while (!empty()) {
    const std::string name = take().name;
    (void)co_await directory_.remove(name);
  }
}

}  // namespace varve
