#include "journal/backup/backup_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/result.h"
#include "fsimage/image_names.h"

namespace varve {
namespace {

constexpr std::uint64_t kReadBytesForACheck = std::uint64_t{1} << 20;
constexpr std::uint64_t kBytesOfARequest = std::uint64_t{64} << 10;
constexpr std::uint64_t kChecksBetweenReadingsMin = 10;

}  // namespace

Task<Result<void>> BackupAudit::check(StoredLog& log) {
  cost_ = 0;
  const Result<void> whole = co_await check_all(log);
  parts_ = StoreNames();
  if (whole) {
    checks_until_reading_ = reads()
                                ? std::max(kChecksBetweenReadingsMin, cost_ / kReadBytesForACheck)
                                : checks_until_reading_ - 1;
    co_return ok();
  }
  if (!is_lost_object(whole.error())) co_return whole;
  checks_until_reading_ = 0;
  co_return fail(ErrorCode::kDamaged,
                 whole.error().within("the newest state cannot be restored").text());
}

Task<Result<void>> BackupAudit::check_all(StoredLog& log) {
  CO_ASSIGN_OR_RETURN(parts_, co_await log.objects().list(kPartsFolder));
  CO_TRY(co_await find_whole_image(log));
  const TxId start = log.start().position.txid;
  if (image_ < start)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("the log of {} begins after txid {}, and no whole image is there "
                               "or later",
                               log.address(), start.value));
  CO_TRY(co_await check_segments(log));
  co_return co_await check_commits(log);
}

Task<Result<void>> BackupAudit::find_whole_image(StoredLog& log) {
  StoredObjects& objects = log.objects();
  image_ = TxId();
  broken_images_.clear();
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await objects.list(kStoredImagesFolder));
  for (auto name = names.rbegin(); name != names.rend() && image_ == TxId(); ++name) {
    const TxId txid = parse_image_name(*name).value_or(TxId());
    if (txid == TxId() || txid < log.start().position.txid) continue;
    const Result<ObjectHead> head = co_await objects.get_head(image_object(txid));
    if (!head && !is_lost_object(head.error())) co_return fail(head.error());
    if (!head && head.error().code() == ErrorCode::kNotFound) continue;  // not durable yet
    broken_images_.insert(txid);
    if (!head || (!reads() && broken_uploads_.contains(head->parts))) continue;
    const Result<void> whole = co_await check_parts(objects, *head);
    if (whole || !is_lost_object(whole.error())) {
      broken_images_.erase(txid);
      CO_TRY(whole);
      broken_uploads_.erase(head->parts);
      image_ = txid;
    } else if (broken_uploads_.insert(head->parts).second) {
      log.seams().log(LogLevel::kWarning, whole.error().within("backup: an image is lost").text());
    }
  }
  co_return ok();
}

Task<Result<void>> BackupAudit::check_segments(StoredLog& log) {
  std::vector<std::pair<TxId, TxId>> needed;
  for (const auto& [first, segment] : log.packed_segments())
    if (segment.last > image_) needed.emplace_back(first, segment.last);
  for (const std::pair<TxId, TxId>& txids : needed) {
    if (reads()) CO_TRY(co_await log.objects().get_head(segment_object(txids.first, txids.second)));
    CO_ASSIGN_OR_RETURN(const ObjectHead head,
                        co_await log.segment_head(txids.first, txids.second));
    CO_TRY(co_await check_parts(log.objects(), head));
  }
  co_return ok();
}

// Checks all unpacked commits, even those below the image, because no process can open a log with a
// hole in its tail.
Task<Result<void>> BackupAudit::check_commits(StoredLog& log) {
  const TxId packed = log.packed().position.txid;
  std::map<TxId, std::uint64_t> sizes;
  for (auto at = log.tail().upper_bound(packed); at != log.tail().end(); ++at)
    sizes[at->first] = at->second.bytes;
  CO_ASSIGN_OR_RETURN(const StoreNames listed,
                      co_await log.objects().list(kTailFolder, stored_number(packed.value)));
  const std::uint64_t part_bytes = log.objects().whole_bytes_max();
  for (const auto& commit : sizes) {
    cost_ += std::max(kBytesOfARequest, commit.second);
    const std::string name = stored_number(commit.first.value);
    const std::string stem = fmt::format("{}.{}.", kTailFolder, name);
    const auto parts = static_cast<std::uint64_t>(std::ranges::lower_bound(parts_, stem + "~") -
                                                  std::ranges::lower_bound(parts_, stem));
    const bool is_listed = std::ranges::binary_search(listed, name) &&
                           (commit.second <= part_bytes || commit.second <= parts * part_bytes);
    if (reads() || !is_listed) CO_TRY(co_await log.read_object(commit.first));
  }
  co_return ok();
}

// A listing may miss a new part, so a part that is not listed is fetched before it counts as lost.
// Parts in an archive are not listed, so only a full read checks them.
Task<Result<void>> BackupAudit::check_parts(StoredObjects& objects, ObjectHead head) {
  cost_ += std::max(kBytesOfARequest, head.bytes);
  if (reads()) co_return co_await objects.verify(head);
  for (std::uint64_t number = 0; number < head.part_count() && !objects.has_archive(); ++number) {
    const bool is_listed =
        std::ranges::binary_search(parts_, fmt::format("{}.{}", head.parts, number));
    if (!is_listed) CO_TRY(co_await objects.get_part(head, number));
  }
  co_return ok();
}

}  // namespace varve
