// The objects that only a backup in a store has: the note BACKUP, and the retention rule
// (docs/internals/backup-protocol.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "journal/stored/stored_objects.h"

namespace varve {

inline constexpr const char* kBackupNoteObject = "BACKUP";
inline constexpr const char* kRetentionFolder = "retention";
inline constexpr std::chrono::seconds kBackupHistoryMax = std::chrono::days(36'500);

// A backup keeps at least `images_kept` images, and all that is needed to restore any moment within
// the last `history`.
struct BackupRule {
  std::uint32_t images_kept = 1;
  std::chrono::seconds history{0};
  bool operator==(const BackupRule&) const = default;
};
std::string rule_lines(const BackupRule& rule);
std::optional<BackupRule> take_rule_lines(std::string_view& lines);

// Each change of the rule is stored as a new object with the next number. Returns the highest
// number, or 0 if `names` has no rule.
std::uint64_t newest_rule_number(const StoreNames& names);
std::string rule_object(std::uint64_t number);
// nullopt: the rule is missing or corrupt. Errors: kNewerLayout.
Task<Result<std::optional<BackupRule>>> read_rule(StoredObjects& objects, std::uint64_t number);
// As read_rule(), for the newest rule.
Task<Result<std::optional<BackupRule>>> read_backup_rule(StoredObjects& objects);

// Records where the last round ended: at `wall_us` the journal had no transaction above `txid`.
struct BackupNote {
  TxId txid;
  std::uint64_t wall_us = 0;
  std::optional<BackupRule> rule;  // a copy, for when the stored rule is lost
};

std::string encode_backup_note(const BackupNote& note);
std::optional<BackupNote> decode_backup_note(std::string_view text);

// nullopt: the note is missing or torn.
Task<Result<std::optional<BackupNote>>> read_backup_note(StoredObjects& objects);
// The write is not durable. A lost or outdated note only weakens the detection of lost objects, so
// kIo counts as a success.
Task<Result<void>> write_backup_note(StoredObjects& objects, BackupNote note);

}  // namespace varve
