// Decides whether the members hear of a commit at once, or with the next frame.
//
// A notice of its own wakes each member, just when the next frame may be on its way. So it waits
// while each commit is followed by a frame at once. Only the last commit of such a run is told
// late, by about a millisecond. A commit that stands alone is told at once.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/tasks.h"

namespace varve {

class CommitNotice {
 public:
  // `on_due` is called some time after may_wait() has said yes. It is to ask again.
  CommitNotice(Clock& clock, std::function<void()> on_due)
      : clock_(clock), on_due_(std::move(on_due)) {}

  void note_commit();
  void note_frame();
  bool may_wait();

 private:
  bool commit_is_fresh() const;

  Clock& clock_;
  std::function<void()> on_due_;
  // Of the oldest commit that no frame has followed.
  std::optional<std::chrono::nanoseconds> committed_at_;
  unsigned run_ = 0;  // commits in a row that a frame has followed soon
  bool timer_runs_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
