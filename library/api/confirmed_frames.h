// The frames of a journal for a LogReader. A frame waits here until the log shows that its leader
// has applied or skipped each of its transactions (protocol R170).
//
// Owns:    the follower, and the frames that wait: at most those of about two seconds.
// Threads: the event loop's.
// Errors:  those of JournalFollower::frames. No frame is lost by an error.
#pragma once

#include <chrono>
#include <deque>
#include <optional>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_follower.h"
#include "journal/journal_url.h"
#include "library/state/apply/later_records.h"

namespace varve {

class ConfirmedFrames {
 public:
  struct Batch {
    std::vector<FrameView> frames;
    std::vector<TxId> skipped;  // of the transactions in those frames
  };

  ConfirmedFrames(Seams seams, JournalUrl url, const FollowFrom& from)
      : seams_(seams), url_(std::move(url)), from_(from) {}
  ~ConfirmedFrames() noexcept(false) {}  // NOLINT(modernize-use-equals-default): members may throw

  Task<Result<void>> begin();
  // No frames when none come until then. The read continues after that time.
  Task<Result<Batch>> take(std::chrono::nanoseconds until);

 private:
  Task<Result<JournalFollower>> follow(const FollowFrom& from) const;
  Task<void> read_first();
  Task<Result<void>> probe();
  Task<void> read();
  void note(const FrameView& frame);
  bool is_confirmed(const FrameHeader& frame) const;
  Batch take_confirmed();

  Seams seams_;
  const JournalUrl url_;
  const FollowFrom from_;
  JournalFollower follower_;
  LaterRecords later_;
  TxId probed_from_;  // the probe's first txid, until the follower has its own first frame
  bool has_checksums_ = false;  // an older log never shows what its leader has applied
  std::deque<FrameView> waiting_;
  std::optional<Result<std::vector<FrameView>>> got_;
  Signal arrived_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
