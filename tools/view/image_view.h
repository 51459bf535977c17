// The viewers of images share this: it selects the images and opens them.
#pragma once

#include <kj/memory.h>

#include <functional>
#include <optional>
#include <string>

#include "base/task.h"
#include "fsimage/chunk_records.h"
#include "fsimage/image_reader.h"
#include "journal/kinds/place.h"
#include "tools/view/progress.h"

namespace varve {

// Removes the images of a directory whose txid is not in --from .. --to. An image that the user
// named as a file stays. Errors: kNotFound when no image is left.
Result<void> keep_wanted(FoundFiles& found, const ViewOptions& options);

Task<Result<kj::Own<ImageReader>>> open_image(Directory& directory, std::string name);
// The newest image in --from .. --to, of any kind of place. A note says how far the image is behind
// its log, because the user may take it for the present state.
Task<Result<kj::Own<ImageReader>>> open_newest_image(Viewer& viewer, std::string place);

// Reads the records of an image, and shows the progress.
class SectionReader {
 public:
  // Both outlive it.
  SectionReader(Viewer& viewer, ImageReader& image)
      : viewer_(viewer), image_(image), progress_(viewer, image.path(), image.file_bytes()) {}

  // Calls `use` with each record of the section, in order. Ends early when nobody reads the output.
  Task<Result<void>> read(const SectionEntry& section, std::function<void(Bytes)> use);
  // Reads the chunk at this index of the table of contents into records().
  Task<Result<void>> load(std::size_t chunk);
  const ChunkRecords& records() const { return records_; }

 private:
  Result<void> decode(std::size_t index, Bytes stored);

  Viewer& viewer_;
  ImageReader& image_;
  Progress progress_;
  AlignedBuffer stored_;
  ChunkDecoder decoder_;
  ChunkRecords records_;
  std::optional<std::size_t> loaded_;
};

}  // namespace varve
