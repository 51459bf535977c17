// A segment that another copy has finalized, on its way into a file of this copy. Its size is
// known, and the file gets its name only when it is whole. So its frames need no pattern below
// them, and each byte is written once (decision 8).
//
// Owns:      the file handle, under a temporary name; one block of memory.
// Threads:   the event loop's. One operation at a time.
// Durable:   all frames, once it is whole; the name is not.
// Errors:    any error is final for the segment. kRefused: the frames are not those that were
//            announced.
// Invariant: in a whole segment every sector behind the frames has the pattern.
#pragma once

#include <kj/memory.h>

#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/huge_page_buffer.h"
#include "base/task.h"
#include "editlog/format/log_configuration.h"
#include "editlog/segment/background_pace.h"
#include "editlog/segment/segment_writer.h"

namespace varve {

class IncomingSegment {
 public:
  // What the other copy says. add() checks it.
  struct Announced {
    TxId last;
    std::uint64_t bytes = 0;  // of its finalized file
  };

  // Sets the size and the pattern of `file`.
  static Task<Result<kj::Own<IncomingSegment>>> begin(Directory& directory, BackgroundPace& pace,
                                                      PreparationOptions file, SegmentHeader header,
                                                      Announced announced);
  IncomingSegment(BackgroundPace& pace, PreparedSegment file, const SegmentHeader& header,
                  Announced announced);

  // Precondition: no call has failed or was dropped.
  Task<Result<void>> add(std::vector<FramePtr> frames);

  bool is_whole() const { return state_ == State::kWhole; }
  const SegmentContents& contents() const { return contents_; }
  std::uint64_t salt() const { return file_.salt(); }
  const std::vector<LogConfiguration>& configurations() const { return configurations_; }
  // Its publish() gives the file its name. Precondition: is_whole().
  kj::Own<SegmentWriter> take_writer();

 private:
  enum class State : std::uint8_t { kOpen, kWhole, kOver };

  std::optional<std::string> objection(const std::vector<FramePtr>& frames) const;
  // Copies as much as fits into the block, and returns the rest.
  Bytes gather(Bytes bytes);
  Task<Result<void>> write_block();

  BackgroundPace& pace_;
  PreparedSegment file_;
  Announced announced_;
  SegmentContents contents_;
  std::vector<LogConfiguration> configurations_;
  State state_ = State::kOpen;
  // Frames begin at any sector. A virtual disk took them four times faster in whole pages from
  // here.
  HugePageBuffer block_;
  std::uint64_t block_offset_ = kFramesOffset;
  std::size_t gathered_ = 0;
};

}  // namespace varve
