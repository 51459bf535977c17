#include "journal/backup/backup_retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/sealed_text.h"
#include "varve/engine.h"

namespace varve {
namespace {

constexpr std::string_view kTakenPrefix = "taken_";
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

// Chooses the rule when none is stored: the rule is lost, the backup is new, or an older release
// has made the backup. The default rule keeps all existing images, because an operator may have
// asked for that many.
Task<Result<std::optional<BackupRule>>> BackupRetention::unstored_rule(StoredLog& log, bool lasts) {
  CO_ASSIGN_OR_RETURN(const std::optional<BackupNote> note,
                      co_await read_backup_note(log.objects()));
  if (note && note->rule) co_return note->rule;
  if (rule_) co_return rule_;
  const bool is_older = names_.empty() && log.tip() != log.version().start.position;
  if (is_older && !lasts && !has_wish()) co_return std::optional<BackupRule>();
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> held, co_await log.images().list());
  BackupRule rule;
  rule.images_kept =
      std::max(Options().backup_images_kept, static_cast<std::uint32_t>(held.size()));
  if (!is_older && wished_images_ == 0) rule.history = kDefaultBackupHistory;
  co_return std::optional(rule);
}

// Returns how many images the rule's `history` needs: those taken within that time, and one more.
// An image without a recorded time counts as taken now, and that time is recorded.
Task<Result<std::size_t>> BackupRetention::images_for_history(StoredObjects& objects,
                                                              std::vector<StoredImage> held) {
  const auto history_us =
      static_cast<std::uint64_t>(std::chrono::microseconds(rule_->history).count());
  if (history_us == 0) co_return std::size_t{1};
  std::map<TxId, std::uint64_t> taken;
  for (const std::string& name : names_)
    if (const auto found = parse_taken(name)) taken.insert(*found);
  const std::uint64_t now_us = objects.seams().clock.wall_us();
  std::size_t young = 0;
  for (const StoredImage& image : held) {
    const auto known = taken.emplace(image.position.txid, now_us);
    if (known.first->second + history_us <= now_us) break;
    ++young;
    if (!known.second) continue;
    const std::string name =
        fmt::format("{}/{}{}_{}", kRetentionFolder, kTakenPrefix,
                    stored_number(image.position.txid.value), stored_number(now_us));
    const Result<void> made = co_await objects.create(name, as_bytes("taken\n"));
    if (!made && made.error().code() != ErrorCode::kNoSpace) co_return fail(made.error());
  }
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
