// What one copy has done since the process began, and for which writer: for its status only.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "editlog/format/frame.h"
#include "editlog/segment/segment_contents.h"
#include "journal/node/copy/latency_window.h"
#include "journal/node/copy/node_status.h"
#include "varve/types.h"

namespace varve {

class CopyActivity {
 public:
  explicit CopyActivity(Clock& clock) : clock_(clock) {}

  // Each part that works for the copy counts its work here.
  CopyCounts& counts() { return counts_; }

  // The writer that appends, and where its own log ends.
  void note_writer(std::string name, std::string host, TxId end);
  // Frames were stored with one sync. `began`: on the monotonic clock.
  void note_stored(const std::vector<FramePtr>& frames, std::chrono::nanoseconds began);
  // A whole segment of a pull was stored. It is no batch.
  void note_stored(const SegmentContents& segment);
  // An append was refused for want of space, inodes or descriptors.
  void note_refusal(std::string why);
  // True from a refusal until frames are stored. A writer tries again and again, so a refusal that
  // is not repeated expires: without a writer nothing would show that there is room again.
  bool refuses() const;

  void fill(JournalCopyStatus& status);

 private:
  Clock& clock_;
  CopyCounts counts_;
  LatencyWindow sync_;
  std::string writer_name_;
  std::string writer_host_;
  TxId writer_end_;
  std::uint64_t last_append_wall_us_ = 0;
  std::string refusal_;
  std::chrono::nanoseconds refused_at_{0};
};

}  // namespace varve
