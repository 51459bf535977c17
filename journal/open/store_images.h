// Keeps the images of an engine in a store too: that of its journal, or one in a shared directory.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "base/seams.h"
#include "journal/open/opened_journal.h"
#include "journal/stored/stored_images.h"

namespace varve {

struct StoreImagesOptions {
  std::string address;  // of the store, for people
  std::size_t images_kept = 2;
  std::chrono::nanoseconds lease{0};
};

// Makes `opened.images` a cache of `images`, which outlives it. Sets `opened.heed`.
void keep_images_in_store(Seams seams, OpenedJournal& opened, StoredImages& images,
                          StoreImagesOptions options);

}  // namespace varve
