// Finds the image that a backup or a move copies along with the log.
#pragma once

#include <string>

#include "journal/admin/journal_source.h"
#include "journal/backup/copy/image_transfer.h"
#include "journal/journal_url.h"

namespace varve {

struct ImageSearch {
  JournalUrl url;      // the journal, whose own images are searched
  std::string folder;  // is searched too, and preferred at equal txids; may be empty
  TxId least;
  // Also accepts an image whose txid is in the log but not yet known to be committed. A move sets
  // this, because it fences the journal only after the search.
  bool before_fence = false;
  // The caller cannot do without an image. If there is no other, the search accepts one that still
  // lacks the votes of some replicas, and warns.
  bool is_needed = false;
};

// Returns the newest image that passes verification, whose frame is in the log of `source`, and
// whose state the running replicas do not contest. It waits briefly for their votes (B12).
// Errors: kNotFound: there is no such image; otherwise the reason why the newest one is unusable.
// Without `is_needed`, the cause kPurged says that checkpoints have replaced the images that fit
// `source`. The caller must then describe the journal again.
Task<Result<SourceImage>> newest_good_image(Seams seams, JournalSource& source, ImageSearch search);

// A journal in a directory does not know where its program keeps the images.
inline constexpr const char* kNoImageFound =
    "no image was found; if the program keeps images, name their folder with --images";

// Adds to the error of a failed search that the backup needs an image at or above `start`.
Error needs_image(const Error& why, TxId start);

}  // namespace varve
