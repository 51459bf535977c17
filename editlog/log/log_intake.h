// Takes whole segments from another copy into the log (incoming_segment.h).
//
// Owns:    the removal of files that never became whole.
// Threads: the event loop's.
// Errors:  begin(): none is final. append(): as LocalLog::append_segment().
#pragma once

#include <kj/memory.h>

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "editlog/log/finalizer.h"
#include "editlog/log/log_contents.h"
#include "editlog/log/log_health.h"
#include "editlog/log/mark_keeper.h"
#include "editlog/segment/incoming_segment.h"
#include "editlog/segment/segment_preparer.h"

namespace varve {

class LogIntake {
 public:
  struct Log {
    Directory& directory;
    LogContents& contents;
    MarkKeeper& marks;
    BackgroundPace& pace;
    SegmentPreparer& preparer;
    Finalizer& finalizer;
    Turns& changes;
    LogHealth& health;
  };

  LogIntake(Seams seams, Log log) : seams_(seams), log_(log) {}

  // See LocalLog::begin_segment() and LocalLog::append_segment().
  Task<Result<kj::Own<IncomingSegment>>> begin(FrameHeader first,
                                               IncomingSegment::Announced announced);
  Task<Result<void>> append(IncomingSegment& incoming);

 private:
  void remove_later(const std::string& name);

  Seams seams_;
  Log log_;
  Tasks removals_;  // destroyed first
};

}  // namespace varve
