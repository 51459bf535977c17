// Which journal a replica has used, as its image directory remembers it. A replica that has used
// one neither makes nor joins another one.
//
// File: `used_journal` (docs/internals/formats.md). A replica of a quorum has `members` instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/disk.h"
#include "base/task.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

inline constexpr std::string_view kUsedJournalFile = "used_journal";

struct UsedJournal {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  std::string address;  // one line, for people; empty: not known
  bool operator==(const UsedJournal&) const = default;
};

std::string encode_used_journal(const UsedJournal& used);
// kDamaged unless it is exactly what encode_used_journal() gives. `path` is for the error's text.
Result<UsedJournal> decode_used_journal(std::string_view text, const std::string& path);

// The file alone. kNotFound when the directory or the file is not there.
Task<Result<UsedJournal>> read_used_journal(Disk& disk, std::string images);
// Durable on return. Precondition: the directory is there.
Task<Result<void>> write_used_journal(Disk& disk, std::string images, UsedJournal used);

// Asks the images first, which an operator may have put there, then the file, then `members`.
// nullopt: the directory has never been used. After an error it may have been.
Task<Result<std::optional<UsedJournal>>> recall_used_journal(Disk& disk, std::string images);

}  // namespace varve
