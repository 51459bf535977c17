// Writes one segment file from its frames, finalized or in progress, for an import or a repair.
// SegmentWriter does not serve here: it needs the file's size ahead, and syncs each append.
//
// Threads: the event loop's.
// Durable: the content, when finish() resolves.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/segment/segment_contents.h"

namespace varve {

class SegmentOutput {
 public:
  SegmentOutput(kj::Own<File> file, const FrameHeader& first)
      : file_(kj::mv(file)),
        contents_(make_segment_header(first.namespace_id, first.lineage, first.first(),
                                      first.previous)) {}

  // Precondition: the frames chain, from `first` on.
  Task<Result<void>> append(std::vector<FramePtr> frames);
  // finish() then does not finalize the segment. The file grows when the frames need more space.
  void keep_in_progress(const PreallocationRecord& space) { space_ = space; }
  Task<Result<void>> finish();

  const SegmentContents& contents() const { return contents_; }
  std::string name() const;

 private:
  Task<Result<void>> write_unwritten_space();

  kj::Own<File> file_;
  SegmentContents contents_;
  std::optional<PreallocationRecord> space_;
};

}  // namespace varve
