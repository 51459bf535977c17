#include "journal/stored/backup_note.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/sealed_text.h"

namespace varve {
namespace {

constexpr std::string_view kRulePrefix = "rule_";

}  // namespace

std::string encode_backup_note(const BackupNote& note) {
  return seal_lines(fmt::format("varve backup 1\ntxid {}\ntime_us {}\n{}", note.txid.value,
                                note.wall_us, note.rule ? rule_lines(*note.rule) : ""));
}

std::optional<BackupNote> decode_backup_note(std::string_view text) {
  std::string_view lines = sealed_lines(text).value_or("");
  if (take_line(lines, "varve backup ") != "1") return std::nullopt;
  const auto txid = parse_decimal<std::uint64_t>(take_line(lines, "txid ").value_or(""));
  const auto time = parse_decimal<std::uint64_t>(take_line(lines, "time_us ").value_or(""));
  if (!txid || !time) return std::nullopt;
  return BackupNote{TxId{*txid}, *time, take_rule_lines(lines)};
}

std::string rule_lines(const BackupRule& rule) {
  return fmt::format("images_kept {}\nhistory_s {}\n", rule.images_kept, rule.history.count());
}

std::optional<BackupRule> take_rule_lines(std::string_view& lines) {
  const auto images = parse_decimal<std::uint32_t>(take_line(lines, "images_kept ").value_or(""));
  const auto seconds = parse_decimal<std::uint32_t>(take_line(lines, "history_s ").value_or(""));
  if (!images || *images == 0 || !seconds) return std::nullopt;
  return BackupRule{*images, std::chrono::seconds(*seconds)};
}

Task<Result<std::optional<BackupNote>>> read_backup_note(StoredObjects& objects) {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await objects.get(kBackupNoteObject));
  co_return bytes ? decode_backup_note(as_text(*bytes)) : std::nullopt;
}

Task<Result<void>> write_backup_note(StoredObjects& objects, BackupNote note) {
  const std::string text = encode_backup_note(note);
  const Result<void> noted = co_await objects.store().overwrite(kBackupNoteObject, as_bytes(text));
  co_return !noted && noted.error().code() == ErrorCode::kIo ? ok() : noted;
}

std::uint64_t newest_rule_number(const StoreNames& names) {
  std::uint64_t newest = 0;
  for (const std::string& name : names)
    if (name.starts_with(kRulePrefix))
      newest = std::max(newest, parse_stored_number(name.substr(kRulePrefix.size())).value_or(0));
  return newest;
}

std::string rule_object(std::uint64_t number) {
  return object_in(kRetentionFolder, kRulePrefix) + stored_number(number);
}

Task<Result<std::optional<BackupRule>>> read_rule(StoredObjects& objects, std::uint64_t number) {
  std::optional<StoreBytes> bytes;
  if (number > 0) {
    CO_ASSIGN_OR_RETURN(bytes, co_await objects.get(rule_object(number)));
  }
  std::string_view lines = bytes ? sealed_lines(as_text(*bytes)).value_or("") : "";
  const std::optional<std::string_view> layout = take_line(lines, "varve retention ");
  if (layout && *layout != "1")
    co_return fail(ErrorCode::kNewerLayout,
                   objects.where(rule_object(number)) + " has a newer layout: use a newer Varve");
  co_return take_rule_lines(lines);
}

Task<Result<std::optional<BackupRule>>> read_backup_rule(StoredObjects& objects) {
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await objects.list(kRetentionFolder));
  co_return co_await read_rule(objects, newest_rule_number(names));
}

}  // namespace varve
