// Reads the committed frames of a shared directory, across epochs, while their writers are at work.
// Changes nothing.
//
// Only the writers say what is committed: in the files of the epochs, in the headers of later
// frames and, for our own epoch, in memory. A frame that can be read, or is durable, may still not
// be committed: its writer may have been deposed before it could look for a newer epoch.
//
// Owns:      an open handle on the segment that it stands in.
// Threads:   the event loop's. One next() at a time.
// Lifetime:  the SharedDirectory outlives the reader.
// Invariant: every frame given out chains to the one before.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/task.h"
#include "editlog/segment/frame_reader.h"
#include "editlog/segment/segment_reader.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_history.h"
#include "journal/shared/shared_reign.h"

namespace varve {

class SharedReader final : public FrameReader {
 public:
  // Gives out the frames behind `after`. Without a digest nothing proves that the first frame,
  // which holds after.txid + 1, continues the reader's history. `reign`: ours, or nullptr.
  struct After {
    TxId txid;
    std::optional<Digest> digest;
    Epoch epoch{};  // of that frame, if it is known
  };
  SharedReader(SharedDirectory& shared, std::shared_ptr<SharedReign> reign, After after);

  Task<Result<std::vector<FrameView>>> next() override;

 private:
  // A segment, or the part of it that belongs to the log.
  struct Source {
    Epoch epoch;
    TxId first;
    bool grows;  // its writer may still append to it
    kj::Own<File> file;
    std::optional<SegmentReader> reader;
  };
  // How far a segment that grows was read.
  struct Progress {
    Epoch epoch;
    TxId first;
    std::uint64_t offset = 0;
    LogPosition before;
    bool was_quiet = false;  // the last look has found few frames, or none
  };

  Task<Result<std::vector<FrameView>>> try_next();
  std::vector<FrameView> take_committed();
  Task<Result<bool>> read_source();
  Result<void> take(std::vector<FrameView> frames);
  Result<void> leave_source();
  Task<Result<bool>> refresh();
  Task<Result<bool>> enter();
  Task<Result<void>> enter_older();
  Task<Result<bool>> enter_own();
  void forget();
  Error purged() const;

  SharedDirectory& shared_;
  const std::shared_ptr<SharedReign> reign_;
  After tail_;                                       // the last frame read
  TxId given_;                                       // the last one given out
  Epoch epoch_;                                      // of that one
  TxId committed_;                                   // the highest txid that is known to be
  std::deque<FrameView> held_;                       // read, and not known to be committed
  std::optional<SharedEpochRecord> tip_;             // the newest epoch that announced something
  std::optional<std::vector<SharedSegment>> older_;  // before its own log
  std::optional<Source> source_;
  std::optional<Progress> progress_;
  std::shared_ptr<BufferCache> cache_ = SegmentReader::new_cache();
};

}  // namespace varve
