// Gives any test a segment in a reused file, without a log that is busy enough to make one.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "editlog/recovery/segment_scan.h"
#include "editlog/segment/segment_copy.h"

namespace varve {

// Moves the segment in progress `name` into a file that held `old`. The salt stays the same, so
// the mark in the slots holds for the new file too.
inline Task<Result<void>> move_to_reused_file(Directory& directory, std::string name,
                                              std::string old) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> source, co_await directory.open(name, {}));
  SegmentHeader header;
  CO_TRY(co_await source->read(0, std::as_writable_bytes(std::span(&header, 1))));
  CO_ASSIGN_OR_RETURN(SegmentHead head, co_await read_segment_head(*source, header.namespace_id));
  CO_ASSIGN_OR_RETURN(const SegmentScan scan, co_await scan_segment(*source, head));
  PreparationOptions options{.name = std::string(kPreparedFile),
                             .namespace_id = header.namespace_id,
                             .salt = head.preallocation->salt,
                             .file_bytes = head.preallocation->file_bytes,
                             .reused = "edits_purged_1.tmp"};
  CO_ASSIGN_OR_RETURN(kj::Own<File> purged, co_await directory.create(options.reused));
  const Bytes bytes = as_bytes(std::string_view(old).substr(0, options.file_bytes));
  std::vector<Bytes> content{bytes};
  CO_TRY(co_await purged->write_durably(0, content));
  options.old_sectors =
      std::make_shared<OldSectors>(header.namespace_id, options.salt, options.file_bytes);
  options.old_sectors->enter(kFramesOffset, {bytes.subspan(kFramesOffset)});
  CO_ASSIGN_OR_RETURN(PreparedSegment file, co_await PreparedSegment::prepare(directory, options));
  CO_TRY(co_await copy_segment(directory, *source, all_frames(scan.contents), kj::mv(file)));
  co_return ok();
}

}  // namespace varve
