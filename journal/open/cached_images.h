// The images of an engine whose journal keeps images too. The engine's own directory acts as a
// cache of the ImageHolders. save() writes an image into that directory, and a background task
// sends the newest image to the holders, retrying with backoff. fetch() gets a missing image from
// the holders. Most other calls go straight to the own directory.
//
// Owns:    the own directory, the holders, and the transfer in flight.
// Threads: the event loop's.
// Durable: when save() resolves, the image is durable in the own directory. The journal decides
//          which images allow a purge.
// Errors:  a failure to send does not fail save(). The failure is logged once, and the image is
//          sent again.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/recurring_failure.h"
#include "base/seams.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"

namespace varve {

// The remote side that keeps the images of a journal: its nodes, or a store.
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
  // As ImageDirectory::probe().
  virtual Task<Result<bool>> probe(TxId /*least*/, std::uint64_t /*read_bytes_max*/) {
    co_return false;
  }
};

struct CachedImagesOptions {
  // The pause after a failed send. It doubles with each further failure, up to a minute.
  std::chrono::nanoseconds retry = std::chrono::seconds(1);
  // The delay of the first send after a start, which is needed because the previous process may not
  // have sent its newest image. The delay leaves the holders' disks free for the first commit.
  std::chrono::nanoseconds after_start = std::chrono::milliseconds(100);
  // save() waits for the first attempt to send.
  bool save_sends = false;
};

class CachedImages : public ImageDirectory {
 public:
  // `journal` must outlive this object.
  CachedImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal,
               kj::Own<ImageHolders> holders, CachedImagesOptions options);

  const std::vector<ImageInfo>& images() const override { return own_->images(); }
  kj::Promise<Result<SavedImage>> save(ImagePoint point, std::function<void(ImageSink&)> declare,
                                       SaveOptions options) override;
  kj::Promise<Result<SavedImage>> receive(LogPosition position, ImagePieces pieces,
                                          Pace pace) override {
    return own_->receive(position, std::move(pieces), std::move(pace));
  }
  kj::Promise<Result<kj::Own<File>>> open_file(TxId txid) override { return own_->open_file(txid); }
  kj::Promise<Result<bool>> fetch(TxId least, TxId most) override { return do_fetch(least, most); }
  kj::Promise<std::vector<ImageInfo>> held_elsewhere() override { return do_held_elsewhere(); }
  kj::Promise<Result<void>> deliver() override { return send_newest(); }
  kj::Promise<void> refresh() override { return own_->refresh(); }
  std::string unsent() const override { return unsent_.text(); }
  kj::Promise<Result<ImagePoint>> peek(TxId txid) override { return own_->peek(txid); }
  kj::Promise<Result<LoadedImage>> load(
      TxId txid, std::function<Result<void>(ImageSource&)> declare) override {
    return own_->load(txid, std::move(declare));
  }
  kj::Promise<Result<void>> verify(TxId txid, Pace pace) override {
    return own_->verify(txid, std::move(pace));
  }
  kj::Promise<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max, Pace) override {
    return holders_->probe(least, read_bytes_max);
  }
  kj::Promise<Result<void>> set_aside(TxId txid) override { return own_->set_aside(txid); }
  kj::Promise<Result<std::vector<ImageInfo>>> retain(std::size_t keep) override {
    return own_->retain(keep);
  }

 private:
  using Offer = ImageHolders::Offer;

  Task<Result<SavedImage>> send_saved(SavedImage saved);
  Task<void> send_again_and_again();
  kj::Promise<void> when_due();
  void wake();
  Task<Result<void>> send_newest();
  Task<Result<bool>> do_fetch(TxId least, TxId most);
  Task<std::vector<ImageInfo>> do_held_elsewhere();
  Task<void> remove_below(TxId log_start);

  Seams seams_;
  kj::Own<ImageDirectory> own_;
  const Journal& journal_;
  kj::Own<ImageHolders> holders_;
  const CachedImagesOptions options_;
  Turns sending_;
  RecurringFailure unsent_;
  bool due_ = false;
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
