// Records in a replica's image directory which journal the replica has used. A replica that has
// used a journal neither creates nor joins another one (S26).
//
// File: `used_journal` (docs/internals/formats.md). Up to 0.6.0 a replica of a quorum wrote only
// `members`.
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
// kDamaged unless `text` is exactly what encode_used_journal() produces. `path` is only for the
// error's text.
Result<UsedJournal> decode_used_journal(std::string_view text, const std::string& path);

// Reads only the file `used_journal`. kNotFound: the directory or the file is missing.
Task<Result<UsedJournal>> read_used_journal(Disk& disk, std::string images);
// Durable on return. Precondition: the directory is there.
Task<Result<void>> write_used_journal(Disk& disk, std::string images, UsedJournal used);

// Looks at the images first, because an operator may have put them there, then at `used_journal`,
// then at `members`. nullopt: the directory was never used with a journal. After an error the
// caller must assume that it was.
Task<Result<std::optional<UsedJournal>>> recall_used_journal(Disk& disk, std::string images);

}  // namespace varve
