// Finds the image that a backup or a move takes along.
#pragma once

#include <string>

#include "backup/copy/image_transfer.h"
#include "journal/admin/journal_source.h"
#include "journal/journal_url.h"

namespace varve {

struct ImageSearch {
  JournalUrl url;      // its own images count
  std::string folder;  // and those in here, which are preferred; may be empty
  TxId least;
  // For a move, which fences the journal only after the search: an image counts too when the log
  // has its txid, and does not know yet that this is committed.
  bool before_fence = false;
};

// The newest image whose bytes are all good, and whose frame is in the log of `source`.
// Errors: kNotFound: there is none. Else why the newest one cannot be used, when none can.
Task<Result<SourceImage>> newest_good_image(Seams seams, JournalSource& source, ImageSearch search);

// For the error of a search that a backup cannot do without.
Error needs_image(const Error& why, TxId start);

}  // namespace varve
