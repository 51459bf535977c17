// Finds where the log of a shared directory ends while another process writes it, for `Latest`
// reads. find() reads the newest segment of the newest announced epoch to its last frame, and then
// checks that no newer epoch or segment has appeared. The class remembers how far it has read, so
// that each call reads only the new frames.
//
// Threads: the event loop's.
// Errors:  kBusy: the writer or its segment has changed meanwhile; those of the disk.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "editlog/format/directory_survey.h"
#include "editlog/segment/segment_reader.h"
#include "journal/shared/shared_directory.h"

namespace varve {

class SharedEnd {
 public:
  explicit SharedEnd(SharedDirectory& shared) : shared_(shared) {}

  // Returns a position at or above each frame that was acknowledged, or given to a reader, before
  // the call. The position need not be committed.
  Task<Result<LogPosition>> find();

 private:
  struct Progress {
    TxId segment;  // its first txid
    std::uint64_t offset = 0;
    LogPosition end;
  };

  struct Announced {
    LogPosition committed;     // as announced by the newest epoch that has an announcement
    std::vector<Epoch> later;  // the higher epochs, which have announced nothing; newest first
  };

  Task<Result<Announced>> announced();
  Task<Result<LogPosition>> end_of(Epoch epoch);
  Task<Result<LogPosition>> read_on(File& segment, Epoch epoch);

  SharedDirectory& shared_;
  std::optional<Progress> progress_;
  std::shared_ptr<BufferCache> cache_ = SegmentReader::new_cache();
};

}  // namespace varve
