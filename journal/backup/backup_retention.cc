#include "journal/backup/backup_retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr std::string_view kTakenPrefix = "taken_";
constexpr std::uint32_t kDefaultBackupImages = 24;
constexpr std::chrono::seconds kDefaultBackupHistory = std::chrono::days(7);

// "taken_<txid>_<time>" says that the backup had the image of that txid at that time.
std::optional<std::pair<TxId, std::uint64_t>> parse_taken(std::string_view name) {
  if (!name.starts_with(kTakenPrefix)) return std::nullopt;
  name.remove_prefix(kTakenPrefix.size());
  const std::size_t bar = name.find('_');
  const auto txid = parse_stored_number(name.substr(0, bar));
  const auto wall_us = parse_stored_number(name.substr(bar + 1));
  if (!txid || !wall_us) return std::nullopt;
  return std::pair(TxId{*txid}, *wall_us);
}

std::uint64_t saturating_difference(std::uint64_t from, std::uint64_t less) {
  return from > less ? from - less : 0;
}

}  // namespace

Task<Result<void>> BackupRetention::settle(StoredLog& log, bool lasts) {
  StoredObjects& objects = log.objects();
  CO_ASSIGN_OR_RETURN(names_, co_await objects.list(kRetentionFolder));
  const std::uint64_t number = newest_rule_number(names_);
  CO_ASSIGN_OR_RETURN(const std::optional<BackupRule> stored, co_await read_rule(objects, number));
  std::optional<BackupRule> wanted = stored;
  if (!stored) {
    CO_ASSIGN_OR_RETURN(wanted, co_await unstored_rule(log, lasts));
  }
  rule_ = wanted;
  if (!rule_) co_return ok();
  if (wished_images_ > 0) rule_->images_kept = wished_images_;
  rule_->history = wished_history_.value_or(rule_->history);
  if (rule_ != stored) {
    const std::string text = seal_lines("varve retention 1\n" + rule_lines(*rule_));
    const Result<void> made = co_await objects.create(rule_object(number + 1), as_bytes(text));
    // A round removes old history even when the target is full (B6). So the new rule applies
    // although it could not be stored, because it may be the rule that frees space.
    if (!made && made.error().code() == ErrorCode::kNoSpace) co_return ok();
    if (!made && made.error().code() == ErrorCode::kExists)
      co_return fail(ErrorCode::kBusy, made.error().text());
    CO_TRY(made);
  }
  wished_images_ = 0;
  wished_history_.reset();
  co_return ok();
}

// Chooses the rule when none is stored: the rule is lost, the backup is new, or it has been made by
// hand. The default rule keeps all existing images, because an operator may have asked for that
// many.
Task<Result<std::optional<BackupRule>>> BackupRetention::unstored_rule(StoredLog& log, bool lasts) {
  CO_ASSIGN_OR_RETURN(const std::optional<BackupNote> note,
                      co_await read_backup_note(log.objects()));
  if (note && note->rule) co_return note->rule;
  if (rule_) co_return rule_;
  if (!lasts && !has_requested_rule()) co_return std::optional<BackupRule>();
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> held, co_await log.images().list());
  const auto images = std::max(kDefaultBackupImages, static_cast<std::uint32_t>(held.size()));
  co_return std::optional(BackupRule{images, kDefaultBackupHistory});
}

// Fills taken_at_ for the images in `held`, which has the newest image first. An image without a
// recorded time counts as taken now, and that time is recorded.
//
// The wall clock gives an image its age only when this process first sees the image. The monotonic
// clock counts from then on. A step of the wall clock looks like a long interval between two
// recorded times, so the longest interval since the image does not count (R137).
Task<Result<void>> BackupRetention::date_images(StoredObjects& objects,
                                                const std::vector<StoredImage>& held) {
  using std::chrono::microseconds;
  std::map<TxId, std::uint64_t> recorded;
  for (const std::string& name : names_)
    if (const auto found = parse_taken(name)) recorded[found->first] = found->second;
  const Clock& clock = objects.seams().clock;
  const std::uint64_t now_us = clock.wall_us();
  const std::chrono::nanoseconds now = clock.since_boot();
  std::map<TxId, std::chrono::nanoseconds> dated;
  std::uint64_t later_us = now_us;
  std::uint64_t longest_us = 0;
  for (const StoredImage& image : held) {
    const TxId txid = image.position.txid;
    const auto entry = recorded.emplace(txid, now_us);
    const std::uint64_t taken_us = entry.first->second;
    longest_us = std::max(longest_us, saturating_difference(later_us, taken_us));
    later_us = taken_us;
    const std::uint64_t age_us = saturating_difference(now_us, taken_us + longest_us);
    const auto known = taken_at_.find(txid);
    dated[txid] = known != taken_at_.end()
                      ? known->second
                      : now - std::min<microseconds>(microseconds(age_us), kBackupHistoryMax);
    if (!entry.second) continue;
    const std::string name = fmt::format("{}/{}{}_{}", kRetentionFolder, kTakenPrefix,
                                         stored_number(txid.value), stored_number(now_us));
    const Result<void> made = co_await objects.create(name, as_bytes("taken\n"));
    if (!made && made.error().code() != ErrorCode::kNoSpace) co_return fail(made.error());
  }
  taken_at_ = std::move(dated);
  co_return ok();
}

// Returns how many images the rule's `history` needs: those taken within that time, and one more.
Task<Result<std::size_t>> BackupRetention::images_for_history(StoredObjects& objects,
                                                              std::vector<StoredImage> held) {
  if (rule_->history.count() == 0) co_return std::size_t{1};
  CO_TRY(co_await date_images(objects, held));
  const std::chrono::nanoseconds begin = objects.seams().clock.since_boot() - rule_->history;
  // An image that follows a young image is young too, whatever time it has recorded.
  const auto first_young =
      std::ranges::find_if(taken_at_, [begin](const auto& image) { return image.second > begin; });
  const auto young = static_cast<std::size_t>(std::distance(first_young, taken_at_.end()));
  co_return young + 1;
}

// Returns the txid of the oldest image to keep, or 0 if nothing may be removed. A corrupt image
// does not count as a kept one.
Task<Result<TxId>> BackupRetention::oldest_kept(StoredLog& log) {
  if (!rule_) co_return TxId();
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> held, co_await log.images().list());
  CO_ASSIGN_OR_RETURN(const std::size_t for_history,
                      co_await images_for_history(log.objects(), held));
  const std::size_t kept = std::max<std::size_t>(rule_->images_kept, for_history);
  CHECK(kept >= 1, kept);
  if (held.size() < kept) co_return TxId();
  TxId most = held[kept - 1].position.txid;
  if (held.size() > kept) {
    CO_ASSIGN_OR_RETURN(const auto counted, co_await log.images().counted(rule_->images_kept));
    if (counted.size() < rule_->images_kept) co_return TxId();
    most = std::min(most, counted.back());
  }
  for (const StoredImage& image : held) {
    if (image.position.txid > most) continue;
    CO_ASSIGN_OR_RETURN(const bool counts, co_await log.images().counts(image.position.txid));
    if (counts) co_return image.position.txid;
  }
  co_return TxId();
}

Task<Result<void>> BackupRetention::remove_old(StoredIntake& backup) {
  StoredLog& log = backup.log();
  CO_ASSIGN_OR_RETURN(const TxId oldest, co_await oldest_kept(log));
  if (oldest == TxId()) co_return co_await backup.pack();
  if (oldest != cleared_ || log.images().knows_one_below(oldest)) {
    CO_TRY(co_await log.images().remove_below(oldest));
    CO_TRY(co_await backup.keeper().remove_earlier_logs(oldest));
    StoreNames times;
    for (const std::string& name : names_)
      if (const auto taken = parse_taken(name); taken && taken->first < oldest)
        times.push_back(object_in(kRetentionFolder, name));
    CO_TRY(co_await log.objects().remove(times));
    cleared_ = oldest;
  }
  co_return co_await backup.keeper().purge(oldest);
}

}  // namespace varve
