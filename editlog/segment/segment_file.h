// Reads the fixed parts of a segment file, at its two ends.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/unwritten_space.h"
#include "editlog/segment/segment_contents.h"
#include "varve/error.h"

namespace varve {

// The first kFramesOffset bytes, and the table of a reused file.
struct SegmentHead {
  SegmentHeader header;
  // Absent when that sector is all zeros: the segment is finalized, or its finalize got past the
  // trailer.
  std::optional<PreallocationRecord> preallocation;
  std::uint64_t file_bytes = 0;             // the file's size
  std::shared_ptr<OldSectors> old_sectors;  // null: the file has no table

  // Absent without a preallocation record.
  std::optional<UnwrittenSpace> unwritten() const;
};

// Everything in the head is verified: digests, layout, namespace, zeros where zeros belong. Errors:
// kIo, kDamaged (also a file too short), kForeign, kNewerLayout; a head that is all zeros but for
// the preallocation record (a prepared file that was never opened) is kDamaged.
Task<Result<SegmentHead>> read_segment_head(File& file, Uuid namespace_id);

// Null when the file has no table. A finalize cuts the table away in steps: a missing part has no
// entries.
Task<Result<std::shared_ptr<OldSectors>>> read_old_sectors(File& file, PreallocationRecord record,
                                                           std::uint64_t file_bytes);

// Index and trailer of a finalized segment.
struct SegmentFooter {
  SegmentTrailer trailer;
  std::vector<IndexEntry> index;
  LogPosition last() const {
    return {TxId{trailer.last_txid}, Epoch{trailer.last_epoch}, trailer.last_digest};
  }
};

// The trailer stands in the last sector of the file. It and the index are verified against their
// digests, the header and the file's size.
// Errors: kIo, kDamaged, kForeign, kNewerLayout.
Task<Result<SegmentFooter>> read_segment_footer(File& file, SegmentHead head);

}  // namespace varve
