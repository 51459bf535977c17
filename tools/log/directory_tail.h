// Follows the log in a directory that another process writes. It takes no lock.
//
// Files do not say at once what is committed, so it gives each frame as soon as the frame is whole.
// When a crash or a new writer cuts off a frame that it gave, next() ends with kDamaged.
//
// DirectoryFollower gives only committed frames, a little later.
//
// Threads: the event loop's.
#pragma once

#include <optional>
#include <string>

#include "base/seams.h"
#include "journal/journal_follower.h"
#include "tools/view/segment_view.h"

namespace varve {

class DirectoryTail final : public JournalFollower {
 public:
  // Frames come from the start of the segment that holds `from`, or else of the newest one.
  DirectoryTail(Seams seams, std::string place, std::optional<TxId> from)
      : seams_(seams), place_(std::move(place)), from_(from) {}
  ~DirectoryTail() noexcept(false) override {}

  Task<Result<JournalStatus>> begin() override;
  Task<Result<std::vector<FrameView>>> next() override;

 private:
  Task<Result<std::vector<FrameView>>> look();
  Task<Result<std::vector<FrameView>>> read(SegmentView& segment, bool must_go_on);

  Seams seams_;
  const std::string place_;
  const std::optional<TxId> from_;
  kj::Own<Directory> directory_;
  LogPosition at_;            // the last frame that was given
  std::uint64_t offset_ = 0;  // behind it, in its segment
};

}  // namespace varve
