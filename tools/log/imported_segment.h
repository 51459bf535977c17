// Writes one segment file from its frames, finalized or in progress. SegmentWriter does not serve
// here: it needs the file's size ahead, and syncs each append.
//
// Threads: the event loop's.
// Durable: the content, when finish() resolves.
#pragma once

#include <optional>
#include <string>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/segment/segment_contents.h"

namespace varve {

class ImportedSegment {
 public:
  // With `space` the segment stays in progress. Its file grows when the frames need more.
  ImportedSegment(kj::Own<File> file, const FrameHeader& first,
                  std::optional<PreallocationRecord> space)
      : file_(kj::mv(file)),
        contents_(
            make_segment_header(first.namespace_id, first.lineage, first.first(), first.previous)),
        space_(space) {}

  // Precondition: the frame is `first`, or continues the one before it. It outlives the promise.
  kj::Promise<Result<void>> append(const Frame& frame);
  Task<Result<void>> finish();
  std::string name() const;

 private:
  Task<Result<void>> write_unwritten_space();

  kj::Own<File> file_;
  SegmentContents contents_;
  std::optional<PreallocationRecord> space_;
};

}  // namespace varve
