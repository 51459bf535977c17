// Everything that an open log knows of its frames: where they begin and end, in which segments they
// stand, which are committed. Does no I/O: it is told of each change of the files.
//
// Threads:   the event loop's.
// Invariant: start <= committed <= end; the ends of the durable frames above committed() are known,
//            but for those in damaged segments.
#pragma once

#include <optional>
#include <vector>

#include "editlog/format/configuration_history.h"
#include "editlog/format/frame_ends.h"
#include "editlog/recovery/recovery.h"
#include "editlog/segment/segment_list.h"

namespace varve {

// A whole segment of which not every byte is proven. Its neighbours, its trailer or the slots say
// where it begins and ends.
struct DamagedSegment {
  TxId first;
  LogPosition before;  // what its first frame continues; the epoch is a lower bound
  LogPosition last;    // where it must end; the epoch is an upper bound
  std::string what;    // file, offset, expected and found: one line
  // Neither this nor anything behind it is finalized: it may never have been committed.
  bool in_progress = false;
};

class LogContents {
 public:
  // Takes everything out of `recovered` but the slots and the report.
  explicit LogContents(RecoveredLog& recovered);

  const LogStart& start() const { return start_; }
  LogPosition end() const { return end_; }
  LogPosition committed() const { return committed_; }
  const ConfigurationHistory& configurations() const { return configurations_; }
  const SegmentList& segments() const { return segments_; }
  SegmentList& segments() { return segments_; }
  // Of the segment that grows; nullptr when the newest one is finalized, or there is none.
  SegmentWriter* writer() const;

  // committed(), and the last frame of each epoch above it; the last one is end().
  std::vector<LogPosition> branches() const;
  // The frame that ends at `txid`, with its offset, when that is known without a look at the disk.
  std::optional<FrameEnd> known_end(TxId txid) const;
  std::vector<DamagedSegment> damaged() const;
  // kDamaged: the newest segment must be mended before anything is appended.
  Result<void> may_grow() const;

  // These frames stand in the newest segment now, from `offset` on.
  void append(const std::vector<FramePtr>& frames, std::uint64_t offset);
  // This segment is the newest now. It is in progress, and all its frames are committed.
  void append_committed(std::shared_ptr<LogSegment> segment,
                        const std::vector<LogConfiguration>& configurations);
  // See LocalLog::set_committed() and LocalLog::commit_up_to().
  void set_committed(LogPosition position);
  void commit_up_to(TxId txid);
  // The frames above `to` are gone. The list of segments is the caller's to cut.
  void cut(LogPosition to);
  // Whole segments at the front are gone, and their frames with them.
  void purge(const LogStart& start);
  // All frames are gone: the log begins anew.
  void begin_at(const LogStart& start);
  // Frames of mended segments, which are in the list already.
  void add_mended(const std::vector<FrameEnd>& ends,
                  const std::vector<LogConfiguration>& configurations);

  // `mark` is what the slots say to be durable.
  void check_invariants(TxId mark) const;

 private:
  void commit_damaged_end(LogPosition position);
  void remember_committed(const FrameEnd& end);

  LogStart start_;
  SegmentList segments_;
  LogPosition end_;
  LogPosition committed_;
  ConfigurationHistory configurations_;
  FrameEnds uncommitted_;
  // The newest of the others. A writer whose connection broke sends again what has been stored, and
  // no disk is read to see that.
  FrameEnds committed_ends_;
};

}  // namespace varve
