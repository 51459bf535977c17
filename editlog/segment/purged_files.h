// Keeps files of purged segments, so that new segments can use their space. Many disks overwrite
// much faster than they free space and allocate it again.
//
// Owns:      the names of the kept files, and their tables.
// Threads:   the event loop's.
// Durable:   a file is given out only when it has lost the name of its segment for good. The next
//            open removes the files that are left.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/old_sectors.h"
#include "editlog/format/segment_names.h"

namespace varve {

class PurgedFiles {
 public:
  static constexpr std::size_t kFilesMax = 8;

  struct Kept {
    std::string name;
    std::shared_ptr<OldSectors> table;  // null: nobody knows what stands in the file
  };

  PurgedFiles(Directory& directory, Clock& clock) : directory_(directory), clock_(clock) {}

  bool empty() const { return files_.empty(); }
  bool full() const { return files_.size() >= kFilesMax; }

  // Precondition: the segment is below the start of the log, and nobody reads it.
  Task<Result<void>> keep(SegmentName segment, std::shared_ptr<OldSectors> table);
  // The file belongs to the caller from now on. Its name is empty when there is none.
  Kept take();

  // Frees the space of one file in steps. There is no rest between them while `is_awaited`.
  Task<void> remove_one(std::function<bool()> is_awaited);
  Task<void> remove_all();

 private:
  Directory& directory_;
  Clock& clock_;
  std::vector<Kept> files_;
};

}  // namespace varve
