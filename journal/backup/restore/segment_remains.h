// What is left in one segment file, and what the file says about frames that it has lost.
#pragma once

#include <vector>

#include "journal/backup/restore/frame_run.h"
#include "journal/backup/restore/small_files.h"

namespace varve {

struct SegmentRemains {
  std::vector<FrameRun> runs;
  std::vector<LogPosition> traces;  // of damaged frames; the digest may be missing
  TxId named;                       // the name of a damaged file says that the log came so far
  std::vector<TxId> idle;           // damaged frames that are known to change no state
  bool open_end = false;            // any number of frames may have stood behind the last good one

  void add(const SegmentRemains& more);
};

// `like` names the file. `mark` is that of the slots beside it. Frames behind a torn append are
// left out: they were never acknowledged.
Task<Result<SegmentRemains>> examine_segment(Disk& disk, FrameRun like, LineageId id, TxId mark,
                                             ControlFacts& facts);

}  // namespace varve
