// An image of one of the copies, and how it is copied.
#pragma once

#include <optional>
#include <string>

#include "base/seams.h"
#include "fsimage/image_directory.h"
#include "journal/admin/work_watcher.h"
#include "journal/backup/restore/small_files.h"

namespace varve {

struct FoundImage {
  FilePath file;
  Directory* remote = nullptr;  // has the file, if that is on no disk here
  std::uint64_t bytes = 0;
  bool own = false;
  bool other_namespace = false;
  std::optional<ImagePoint> point;  // nullopt: it is damaged, or of another journal
  std::string defect;               // why it cannot stay where it is; empty: it can
};

// Checks it by WorkContext::check_image().
Task<Result<FoundImage>> examine_image(WorkContext& context, FilePath path, LineageId id,
                                       Directory* remote = nullptr);

// Writes an image with the records of `from`, and with the identity, position and configuration of
// `point`. The image's own point gives the same bytes. `to` is durable on return.
Task<Result<void>> copy_image(Disk& disk, const FoundImage& from, ImagePoint point, File& to);

}  // namespace varve
