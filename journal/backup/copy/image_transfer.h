// An image goes before the frames when a journal moves. A purged log needs it (protocol R40). A
// whole log gets it too, because a changed program may replay old transactions differently (B13).
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/slots.h"
#include "fsimage/image_reader.h"
#include "journal/admin/journal_source.h"
#include "journal/journal_identity.h"
#include "varve/error.h"

namespace varve {

// An open image whose bytes were verified.
struct SourceImage {
  kj::Own<ImageReader> reader;
  File* file = nullptr;  // the reader's

  LogPosition position() const { return reader->point().position; }
  // The image outlives them.
  ImagePieces pieces() const;
};

// The history that is copied.
struct CopiedHistory {
  Uuid namespace_id;
  std::uint64_t lineage = 0;
  LogStart start;
  // Finds the newest image that is not below the start. Empty: no image is to be copied.
  std::function<Task<Result<SourceImage>>()> image;
};

// The result has no image.
CopiedHistory history_of(const JournalSource& source);

// nullopt: there is no good image, and the log needs none.
Task<Result<std::optional<SourceImage>>> image_to_bring(const CopiedHistory& history);

// Copies that image into the folder, unless it is there.
Task<Result<void>> bring_image(Seams seams, const CopiedHistory& history, std::string folder);

}  // namespace varve
