// Turns the frames of a plan's chain into those of the log that is written. No I/O.
//
// In a new lineage a frame keeps its txids, epoch, time and transactions. It gets the new identity,
// and so a new digest. Each configuration names only the founder.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "journal/backup/restore/repair_plan.h"

namespace varve {

class LogRewrite {
 public:
  // `wall_us` is the time of the frames that the recovery adds at the end.
  LogRewrite(const ControlFacts& facts, const RepairPlan& plan, std::uint64_t wall_us);

  const LogPosition& end() const { return end_; }

  // The next frame of the chain.
  FramePtr carry(const FramePtr& frame);
  // The next placeholders for the hole before this frame; none when the hole is filled. The first
  // one of a hole opens a segment. Each other one is a Skip record that names itself.
  std::vector<FramePtr> fill_before(const FrameHeader& next);
  // The last frames: they begin the plan's epoch.
  std::vector<FramePtr> begin_epoch(const std::string& host);

  // Of one of the plan's images. Precondition: the rewrite has passed it.
  ImagePoint moved(ImagePoint point) const;

 private:
  FramePtr seal(FrameBuilder builder, FrameSeal like);
  FramePtr seal_record(const std::string& record, const FrameSeal& like);
  FramePtr open_segment(FrameSeal like);

  const ControlFacts& facts_;
  const RepairPlan& plan_;
  std::uint64_t wall_us_;
  LogPosition end_;
  Configuration configuration_;  // as of end_
  bool in_hole_ = false;
  std::map<TxId, LogPosition> images_;
};

}  // namespace varve
