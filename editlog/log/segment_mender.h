// Writes a damaged range of a log anew from good frames, segment by segment, into new files. Then
// these take the place of the damaged ones.
//
// Owns:    the new files, under temporary names, until they are in place.
// Durable: put_in_place(), when it resolves. After a crash on the way the range is mended, or
//          damaged as before. The old files are kept aside.
// Errors:  write(): kRefused when the frames are not the same, and kNoSpace. Then only temporary
//          files are left, for discard() to remove.
#pragma once

#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/frame_chain.h"
#include "editlog/format/frame_ends.h"
#include "editlog/log/log_contents.h"
#include "editlog/segment/frame_reader.h"
#include "editlog/segment/segment_contents.h"

namespace varve {

// One segment of the range.
struct MendedSegment {
  SegmentContents contents;
  std::vector<FrameEnd> ends;  // of its frames
  std::vector<LogConfiguration> configurations;
  std::string temporary_name;
  std::string name;
  std::uint64_t bytes = 0;  // of the file
  bool finalized = false;
};

class SegmentMender {
 public:
  // `finalized`: all frames are committed, so each segment gets its index and trailer. Otherwise it
  // stays in progress, in a file of at least `file_bytes`.
  SegmentMender(Seams seams, Directory& directory, DamagedSegment range, Uuid namespace_id,
                std::uint64_t lineage, bool finalized, std::uint64_t file_bytes)
      : seams_(seams),
        directory_(directory),
        range_(std::move(range)),
        namespace_id_(namespace_id),
        lineage_(lineage),
        finalized_(finalized),
        file_bytes_(file_bytes),
        chain_(range_.before, lineage) {}

  // Takes frames until the range is whole. They must chain at both ends, which proves that they are
  // the same ones.
  Task<Result<void>> write(FrameReader& good);
  Task<void> discard();
  // `old_files` go aside.
  Task<Result<void>> put_in_place(std::vector<std::string> old_files);

  const std::vector<MendedSegment>& segments() const { return mended_; }

 private:
  bool whole() const { return chain_.next_txid() > range_.last.txid; }
  std::optional<std::string> objection(const FrameView& frame) const;
  Error refusal(std::string_view why) const;
  Task<Result<void>> take(FrameView frame);
  Task<Result<void>> begin_segment(FrameHeader first);
  Task<Result<void>> finish_segment();
  Task<Result<void>> keep_aside(std::string name);
  Task<Result<void>> give_name(const MendedSegment& segment);
  Task<Result<void>> write_room(std::uint64_t frames_end, std::uint64_t file_bytes);

  Seams seams_;
  Directory& directory_;
  DamagedSegment range_;
  Uuid namespace_id_;
  std::uint64_t lineage_;
  bool finalized_;
  std::uint64_t file_bytes_;
  FrameChain chain_;
  std::vector<MendedSegment> mended_;
  kj::Own<File> file_;  // of the last of them
};

}  // namespace varve
