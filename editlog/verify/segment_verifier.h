// Verifies every byte of one segment file, offline. Changes nothing.
#pragma once

#include <optional>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/segment_names.h"
#include "editlog/verify/log_findings.h"

namespace varve {

// Where the segment stands in its log.
struct SegmentPlace {
  SegmentName name;
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  std::optional<TxId> next;  // where the segment after it begins; absent: the newest
  TxId mark;                 // the slots' closing mark
  std::optional<TxId> cut;   // the slots' cut: the next open removes all behind it
};

struct SegmentVerdict {
  std::optional<SegmentHeader> header;  // when it is good
  std::optional<LogPosition> last;      // of the last frame, when all frames are good
  std::uint64_t frames = 0;
  std::uint64_t transactions = 0;
};

// Errors: the file cannot be read. `findings` outlives the task.
Task<Result<SegmentVerdict>> verify_segment(File& file, SegmentPlace place, LogFindings& findings);

}  // namespace varve
