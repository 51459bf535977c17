// Removes whole segments at the front of an open log. The preparer may keep their files.
//
// Threads: the event loop's.
// Durable: purge(): the new start before any file is removed.
// Errors:  an error in storing the new start is final for the log. The next open removes files that
//          could not be removed here.
#pragma once

#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/disk.h"
#include "base/task.h"
#include "editlog/log/log_contents.h"
#include "editlog/log/log_health.h"
#include "editlog/log/log_repair.h"
#include "editlog/log/mark_keeper.h"
#include "editlog/segment/segment_preparer.h"

namespace varve {

class LogPurge {
 public:
  LogPurge(Clock& clock, Directory& directory, LogContents& contents, MarkKeeper& marks,
           SegmentPreparer& preparer, LogRepair& repair, LogHealth& health)
      : clock_(clock),
        directory_(directory),
        contents_(contents),
        marks_(marks),
        preparer_(preparer),
        repair_(repair),
        health_(health) {}

  // See LocalLog::purge().
  Task<Result<std::uint64_t>> purge(TxId upto);

 private:
  std::size_t segments_up_to(TxId upto) const;
  Task<Result<LogStart>> start_before(TxId first);
  Task<Result<std::uint64_t>> remove_files(std::vector<std::shared_ptr<LogSegment>> purged);

  Clock& clock_;
  Directory& directory_;
  LogContents& contents_;
  MarkKeeper& marks_;
  SegmentPreparer& preparer_;
  LogRepair& repair_;
  LogHealth& health_;
};

}  // namespace varve
