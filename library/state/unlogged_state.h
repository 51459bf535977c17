// A state is unlogged if it holds transactions that are not in the log. Its replica then neither
// follows nor leads (protocol R39). This happens when the disks of a journal are rolled back to an
// older copy while a replica keeps running, or keeps its images.
//
// Threads: the event loop's.
#pragma once

#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "library/state/live_state.h"

namespace varve {

// Marks the state as unlogged. Precondition: the log does not have the state's last frame.
void mark_unlogged(const Journal& journal, LiveState& live);

// Marks the state as unlogged if the journal says that the state's last frame will never be
// committed. `trouble` is the error from reading the log after the state. The journal is asked only
// if that error is kDamaged, or the state is ahead of the log's end.
Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble);

// Saves the state as it is now, as the image of `point`, and logs where it is.
Task<Result<void>> save_unlogged(Seams seams, LiveState& live, ImagePoint point,
                                 std::string directory);

// Saves an unlogged state as an image, because this process may have the only copy of the
// transactions that the log has lost. The image goes into a directory from which no replica loads.
//
// Errors: a failed save is logged, and not returned.
class UnloggedKeeper {
 public:
  // `live` must outlive the keeper.
  UnloggedKeeper(Seams seams, LiveState& live, std::string directory)
      : seams_(seams), live_(live), directory_(std::move(directory)) {}

  // Both log once why the replica is ineligible, and save the state unless it is saved already.
  // try_until_kept() retries every 30 s. Precondition: live.unlogged().
  Task<void> try_once();
  Task<void> try_until_kept();

 private:
  Seams seams_;
  LiveState& live_;
  const std::string directory_;
  bool said_ = false;
  bool kept_ = false;
};

}  // namespace varve
