// Keeps copies of an engine's images in a store: the journal's own store, or a store inside a
// shared directory.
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

// Makes `images` the holder of `opened.images`, which it must outlive, and sets
// `opened.set_others`.
void keep_images_in_store(Seams seams, OpenedJournal& opened, StoredImages& images,
                          StoreImagesOptions options);

}  // namespace varve
