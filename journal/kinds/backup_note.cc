#include "journal/kinds/backup_note.h"

#include <fmt/format.h>

#include "base/result.h"
#include "editlog/format/sealed_text.h"

namespace varve {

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

}  // namespace varve
