// Finds where the log of a shared directory ends while another process writes it, for `Latest`.
// It remembers how far it has read, so that each question reads only the new frames.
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

  // At or above each frame that was acknowledged, or given to a reader, before the call. It need
  // not be committed.
  Task<Result<LogPosition>> find();

 private:
  struct Progress {
    TxId segment;  // its first txid
    std::uint64_t offset = 0;
    LogPosition end;
  };

  struct Announced {
    LogPosition committed;     // by the newest epoch that has announced something
    std::vector<Epoch> later;  // that have not, the newest first
  };

  Task<Result<Announced>> announced();
  Task<Result<LogPosition>> end_of(Epoch epoch);
  Task<Result<LogPosition>> read_on(File& segment, Epoch epoch);

  SharedDirectory& shared_;
  std::optional<Progress> progress_;
  std::shared_ptr<BufferCache> cache_ = SegmentReader::new_cache();
};

}  // namespace varve
