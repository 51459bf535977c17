// Finds the image that a backup or a move takes along.
#pragma once

#include <functional>
#include <string>

#include "journal/admin/image_transfer.h"
#include "journal/journal_url.h"

namespace varve {

struct ImageSearch {
  JournalUrl url;      // its own images count
  std::string folder;  // and those in here, which are preferred; may be empty
  JournalIdentity journal;
  TxId least;
  TxId most{UINT64_MAX};
  // Refuses an image of this position. May be empty.
  std::function<kj::Promise<Result<void>>(LogPosition)> check;
};

// The newest image of that journal and range whose bytes are all good.
// Errors: kNotFound: there is none. Else why the newest one cannot be used, when none can.
Task<Result<SourceImage>> newest_good_image(Seams seams, ImageSearch search);

}  // namespace varve
