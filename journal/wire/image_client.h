// The images on a journal node, for whoever fetches one or brings one: another node, or a resource
// manager.
//
// Threads: the event loop's.
// Errors:  kClosed, kIo: the node does not answer, or the connection broke; else what the node
//          refused with.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/wire/image_stream.h"
#include "journal/wire/wire.h"

namespace varve {

// Those on the node at `address`, newest first. `newest`: the newest that the asker has, so that
// the node learns of it. `room_bytes`: see wire::ImagesRequest.
Task<Result<std::vector<wire::HeldImage>>> ask_for_images(Seams seams, std::string address,
                                                          JournalIdentity journal, TxId newest,
                                                          std::chrono::nanoseconds patience,
                                                          std::uint64_t room_bytes = 0);

// One image as a node sends it.
class ImageDownload {
 public:
  static Task<Result<kj::Own<ImageDownload>>> open(Seams seams, std::string address,
                                                   JournalIdentity journal, TxId txid,
                                                   std::chrono::nanoseconds patience,
                                                   bool only_ends = false);
  ImageDownload(Clock& clock, kj::Own<StreamChannel> channel, wire::HeldImage image,
                std::chrono::nanoseconds patience);

  const wire::HeldImage& image() const { return image_; }
  ImagePieces pieces() { return stream_.pieces(); }

 private:
  kj::Own<StreamChannel> channel_;
  wire::HeldImage image_;
  ImageStream stream_;
};

// Brings an image to the node at `address`. When it resolves without an error the image counts
// there. kExists: the node has it. kBusy: it cannot take it now.
Task<Result<void>> upload_image(Seams seams, std::string address, JournalIdentity journal,
                                wire::OpenWriteImage image, File& file, Pace pace,
                                std::chrono::nanoseconds patience);

}  // namespace varve
