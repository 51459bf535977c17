#include "journal/kinds/file_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/kinds/journal_folders.h"
#include "journal/lost_journal.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kFileAuditInterval{2};
constexpr std::chrono::milliseconds kFileAuditPause{200};

Task<Result<TxId>> newest_image_in(Disk& disk, std::string folder) {
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
  TxId newest;
  for (const std::string& name : names)
    newest = std::max(newest, parse_image_name(name).value_or(newest));
  co_return newest;
}

// Returns the first txid of each segment. Unlike the file name, that txid does not change when the
// segment is finalized.
Task<Result<std::set<TxId>>> segments_in(Disk& disk, std::vector<std::string> folders) {
  std::set<TxId> firsts;
  for (const std::string& folder : folders) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
    for (const std::string& name : names)
      if (const auto segment = parse_segment_name(name)) firsts.insert(segment->first);
  }
  co_return firsts;
}

Task<Result<std::string>> search_files(Disk& disk, const JournalUrl& url, const Journal& journal,
                                       const std::string& images, bool leads) {
  const std::vector<SegmentInfo> known = journal.segments();
  const TxId start = journal.start().txid;
  const TxId committed = journal.status().last;
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, url.path));
  if (std::ranges::count(names, kVersionFile) == 0)
    co_return fmt::format("{}/{} is missing", url.path, kVersionFile);
  if (!leads) co_return std::string();
  CO_ASSIGN_OR_RETURN(const JournalFolders folders, co_await find_folders(disk, url, images));
  CO_ASSIGN_OR_RETURN(const std::set<TxId> found, co_await segments_in(disk, folders.logs));
  CO_ASSIGN_OR_RETURN(const TxId image, co_await newest_image_in(disk, images));
  // A shared journal is exempt, because another replica may have the image.
  if (!folders.shared && image < start)
    co_return fmt::format("the log begins behind txid {}, and {} has no image there or later",
                          start.value, images);
  for (const SegmentInfo& segment : known) {
    const TxId first = segment.name.first;
    if (first <= committed && segment.last > image && !found.contains(first))
      co_return fmt::format("the segment of txid {} is missing in {}", first.value, url.path);
  }
  co_return std::string();
}

}  // namespace

Task<Error> until_files_are_lost(Seams seams, JournalUrl url, const Journal& journal,
                                 std::string images, bool leads) {
  const LossSearch search = [&] { return search_files(seams.disk, url, journal, images, leads); };
  const auto audit = [&] { return confirm_loss(seams.clock, kFileAuditPause, search); };
  co_await seams.clock.after(kFileAuditInterval);
  const auto pause = [&seams] { return seams.clock.after(kFileAuditInterval); };
  co_return co_await audit_until_lost(pause, audit);
}

}  // namespace varve
