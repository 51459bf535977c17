// The images of a replica or an engine. It writes to one folder, and looks for an image in this
// order:
//
//   1. that own folder;
//   2. a neighbour folder, which it reads in place: that of its node (protocol R120), or the one
//      that a move has put beside a file:// journal;
//   3. the holders, which are the journal's nodes or its store. fetch() copies an image from them.
//
// A background task sends the newest image to the holders, and retries with backoff.
//
// Owns:    the own folder, the holders, and the transfer in flight.
// Threads: the event loop's.
// Durable: when save() resolves, the image is durable in the own folder. The journal decides which
//          images allow a purge.
// Errors:  a failure to send does not fail save(). It is logged once, and unsent() tells it.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <string>
#include <vector>

#include "base/recurring_failure.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "journal/open/own_node.h"

namespace varve {

class ImageHolders {
 public:
  struct Offer {
    LogPosition position;
    std::string address;
    std::uint64_t bytes = 0;
    std::uint64_t raw_bytes = 0;  // see ImageInfo
  };

  virtual ~ImageHolders() noexcept(false) = default;

  // Lists the holders' images, newest first. `needed`: the caller cannot do without an image, so
  // the call waits for slow holders.
  virtual Task<Result<std::vector<Offer>>> offers(bool needed) = 0;
  // Succeeds when a holder has this image, or a newer one.
  virtual Task<Result<void>> send(ImageDirectory& from, ImagePoint point, std::uint64_t bytes) = 0;
  virtual Task<Result<void>> fetch(Offer offer, ImageDirectory& into) = 0;
  // These two are as those of HostImages.
  virtual Task<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max) = 0;
  virtual Task<void> make_room(std::uint64_t bytes) = 0;
};

struct SendingOptions {
  // The delay of the first send after a start, which is needed because the previous process may not
  // have sent its newest image. The delay leaves the holders' disks free for the first commit.
  std::chrono::nanoseconds after_start = std::chrono::milliseconds(100);
  bool save_sends = false;  // save() waits for the first attempt to send
};

class HostImages {
 public:
  // `journal` must outlive it.
  HostImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal);
  KJ_DISALLOW_COPY(HostImages);

  // Each is called at most once, before all other calls. `node` owns the folder, or is null.
  void set_neighbour(std::string folder, kj::Own<OwnNode> node = {});
  void set_holders(kj::Own<ImageHolders> holders, SendingOptions options = {});

  // --- On this host ---
  Task<Result<void>> refresh();
  // Of both folders as of the last listing, newest first. Only the own folder's may be bad.
  std::vector<ImageInfo> images() const;
  // The newest one that is not known to be bad. Its txid is 0 when there is none.
  ImageInfo newest() const;
  // These are as those of ImageDirectory. save() makes room first, if space is short.
  Task<Result<ImagePoint>> peek(TxId txid);
  Task<Result<void>> verify(TxId txid);
  Task<Result<LoadedImage>> load(TxId txid, std::function<Result<void>(ImageSource&)> declare);
  Task<Result<SavedImage>> save(ImagePoint point, std::function<void(ImageSink&)> declare,
                                SaveOptions options);
  // These two change only the own folder.
  Task<Result<void>> retain(std::size_t keep);
  Task<Result<void>> set_aside_above(TxId txid);

  // True: the next image would not fit beside the present ones.
  Task<bool> is_short_of_space();
  // Has older images removed until `bytes` are free, also by the holders, which may use this disk.
  Task<void> make_room(std::uint64_t bytes);

  // --- At the holders ---
  bool has_holders() const { return holders_.get() != nullptr; }
  // Brings an image of a txid from `least` to `most`. False: there is none.
  Task<Result<bool>> fetch(TxId least, TxId most);
  // The images that fetch() could bring, newest first.
  Task<Result<std::vector<ImageInfo>>> held_elsewhere();
  // The txid of the newest image, on this host or at the holders.
  Task<Result<TxId>> find_newest();
  // Resolves when a holder has the newest image, or a newer one. kNotFound: neither this host nor a
  // holder has an image at or above `least`.
  Task<Result<void>> deliver(TxId least = {});
  // Why the newest image has not reached the holders; empty: no attempt has failed.
  std::string unsent() const { return unsent_.text(); }
  // Looks at the newest image that a new process would get. Has it verified if it has at most
  // `read_bytes_max`, and then resolves with true.
  // kNotFound: there is none at or above `least`. kDamaged: it is corrupt.
  Task<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max, Pace pace);

 private:
  Task<void> list_neighbour();
  ImageDirectory& folder_of(TxId txid);
  std::uint64_t next_image_bytes() const;
  bool has_spare() const;
  Task<Result<void>> hand_over();
  Task<void> keep_delivering();
  void deliver_after(std::chrono::nanoseconds delay);

  Seams seams_;
  const Journal& journal_;
  kj::Own<ImageDirectory> own_;
  kj::Own<ImageDirectory> neighbour_;  // these three may be null
  kj::Own<OwnNode> node_;
  kj::Own<ImageHolders> holders_;
  Result<void> neighbour_listed_;
  TxId log_end_;                     // at that listing; a node may know more of the log
  std::uint64_t too_few_bytes_ = 0;  // free at the last save, if that ran out of space
  bool save_sends_ = false;
  Turns using_;  // of what reads or removes an own image
  Turns sending_;
  RecurringFailure unsent_;
  bool is_due_ = false;
  Signal due_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
