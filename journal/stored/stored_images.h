// Stores, lists, fetches and removes the images in a store. Each image consists of parts and a head
// (stored_objects.h). An image "counts" when this process has read all its bytes back (S14), and
// old images are removed only when enough newer ones count (S15). So any number of processes may
// use the images at once, and none of them needs a term.
//
// Threads:   the event loop's.
// Invariant: an image is removed only when a newer one counts, or when it is corrupt and a
//            verified one of its txid follows.
// Errors:    those of StoredObjects; kNotFound: the image was removed meanwhile.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "fsimage/image_directory.h"
#include "journal/stored/stored_objects.h"

namespace varve {

struct StoredImage {
  LogPosition position;
  std::uint64_t bytes = 0;
};

class StoredImages {
 public:
  explicit StoredImages(StoredObjects& objects) : objects_(objects) {}

  // Fails with kNoSpace if the store has no room for an image of `bytes`.
  using RoomCheck = std::function<Task<Result<void>>(std::uint64_t bytes)>;
  // For a store that can tell its free space. put() then begins no image that would not fit.
  void check_room_with(RoomCheck check) { check_room_ = std::move(check); }

  // Returns the images, newest first. Reads only their heads, and omits images known to be corrupt.
  Task<Result<std::vector<StoredImage>>> list();
  // Copies a published image into the store, one at a time. kNoSpace: the store or its budget has
  // no room for it. A failure removes the parts; after kIo they stay for the next attempt.
  Task<Result<void>> put(ImageDirectory& from, TxId txid, Pace pace = {});
  // The same for bytes that the caller has verified. `id`: as for StoredObjects::put_parts().
  // Another process may use the same `id`, so the parts stay after each failure.
  Task<Result<void>> put(StoredImage image, Digest id, ImagePieces pieces);
  Task<Result<SavedImage>> fetch(TxId txid, ImageDirectory& into, Pace pace = {});
  // The bytes of an image, as ImageDirectory::receive() takes them.
  Task<Result<ImagePieces>> pieces(TxId txid);
  // As HostImages::probe(). The next put() of that txid replaces an image that it finds
  // corrupt.
  Task<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max);
  // Removes the images below the newest `keep` that count. Precondition: keep >= 1.
  Task<Result<void>> retain(std::size_t keep);
  // The newest images that count, at most `wanted`, newest first.
  Task<Result<std::vector<TxId>>> counted(std::size_t wanted);
  // These three use the result of the last list(). remove_below() requires an image at or above
  // `oldest` that counts.
  Task<Result<bool>> counts(TxId txid);
  bool knows_one_below(TxId txid) const { return !heads_.empty() && heads_.begin()->first < txid; }
  Task<Result<void>> remove_below(TxId oldest);

  // The space for the images of the last list(), and for one more.
  std::uint64_t bytes_needed() const;

 private:
  // The attempts of this process to store one image file.
  struct Upload {
    Digest file;
    Digest id;  // random, so no other process and no other upload has these parts
    std::string parts;
    bool may_have_head = false;
  };

  Task<Result<void>> create_head(TxId txid, ObjectHead head);
  Task<void> end_upload();
  void note_damage(TxId txid, const Error& error);

  StoredObjects& objects_;
  std::map<TxId, ObjectHead> heads_;
  std::set<TxId> counted_;
  std::set<TxId> damaged_;
  TxId to_replace_;
  RoomCheck check_room_;
  std::optional<Upload> upload_;
};

}  // namespace varve
