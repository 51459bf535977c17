// A state that holds transactions which are not in the log (protocol R39). It comes about when the
// disks of a journal go back to an older copy while a replica runs, or while it keeps its images.
//
// Threads: the event loop's.
#pragma once

#include <string>
#include <utility>

#include "base/seams.h"
#include "base/task.h"
#include "ha/state/live_state.h"
#include "journal/journal.h"

namespace varve {

// Marks the state as unlogged. The caller knows that the log does not have its last frame.
void mark_unlogged(const Journal& journal, LiveState& live);

// Marks the state as unlogged if the journal says that its last frame is never committed.
// `trouble` is why the log could not be read behind the state. Most troubles need no question.
Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble);

// Saves the state as it is now, as the image of `point`, and logs where it is.
Task<Result<void>> save_unlogged(Seams seams, LiveState& live, ImagePoint point,
                                 std::string directory);

// Only this process has the transactions that the log has lost. So it saves an unlogged state as an
// image, in a directory from which no replica loads.
//
// Errors: they are logged.
class UnloggedKeeper {
 public:
  // The state outlives it.
  UnloggedKeeper(Seams seams, LiveState& live, std::string directory)
      : seams_(seams), live_(live), directory_(std::move(directory)) {}

  // Both log why the replica is unfit, and save the state unless that is done.
  // Precondition: live.unlogged().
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
