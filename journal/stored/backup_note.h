// The objects that only a backup in a store has: its note BACKUP, and its rule of retention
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

// A backup keeps at least this many images, and all that a restore of any moment of `history`
// needs.
struct BackupRule {
  std::uint32_t images_kept = 1;
  std::chrono::seconds history{0};
  bool operator==(const BackupRule&) const = default;
};
std::string rule_lines(const BackupRule& rule);
std::optional<BackupRule> take_rule_lines(std::string_view& lines);

// Each change of the rule is an object with the next number. 0: `names` has no rule.
std::uint64_t newest_rule_number(const StoreNames& names);
std::string rule_object(std::uint64_t number);
// nullopt: there is none, or it is damaged. Errors: kNewerLayout.
Task<Result<std::optional<BackupRule>>> read_rule(StoredObjects& objects, std::uint64_t number);
// The same for the newest rule.
Task<Result<std::optional<BackupRule>>> read_backup_rule(StoredObjects& objects);

// What the last round has left in the backup: at this time the journal had no more than `txid`.
struct BackupNote {
  TxId txid;
  std::uint64_t wall_us = 0;
  std::optional<BackupRule> rule;  // a copy, for when the stored rule is lost
};

std::string encode_backup_note(const BackupNote& note);
std::optional<BackupNote> decode_backup_note(std::string_view text);

// nullopt: there is none, or it is torn.
Task<Result<std::optional<BackupNote>>> read_backup_note(StoredObjects& objects);
// Not durable. A note that is lost or old only says less, so kIo counts as a success.
Task<Result<void>> write_backup_note(StoredObjects& objects, BackupNote note);

}  // namespace varve
