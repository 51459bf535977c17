// What VERSION, the slots and the files of epochs still say about a copy of a journal.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/slots.h"
#include "journal/kinds/journal_folders.h"

namespace varve {

struct LineageId {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  auto operator<=>(const LineageId&) const = default;
};

// Of a header, of slots, of VERSION.
template <typename Record>
LineageId lineage_of(const Record& record) {
  return {record.namespace_id, record.lineage};
}

struct SmallFiles {
  std::optional<LineageId> id;             // nullopt: no file tells it
  Uuid disk;                               // nil: not known
  std::map<std::string, SlotState> slots;  // by folder; only good ones of this journal
  std::optional<LogPosition> start;
  std::vector<LogPosition> marks;  // each of these frames was durable once
  Epoch highest_epoch;
};

// When VERSION and slots do not agree on the identity, the headers of segments and images vote.
Task<Result<SmallFiles>> read_small_files(Disk& disk, const JournalFolders& folders);

// Up to `bytes_max` from the front. A missing file is empty.
Task<Result<std::string>> read_front(Disk& disk, FilePath path, std::uint64_t bytes_max);

}  // namespace varve
