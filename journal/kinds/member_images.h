// The images of a resource manager whose log is on a quorum. Its own directory is a cache of what
// the members keep: an image that is saved here is sent to one member, and the others fetch it
// there. An image that is missing here is fetched from a member.
//
// Owns:    the directory; the sending under way.
// Threads: the event loop's.
// Durable: save(): in the own directory. A member has the image some time later, and the log below
//          it is purged on no disk without an image (protocol R40).
// Errors:  a member that takes no image is no error of save(): it is said once, and tried again.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/tasks.h"
#include "fsimage/image_directory.h"
#include "journal/journal.h"
#include "journal/journal_identity.h"

namespace varve {

struct MemberImagesOptions {
  std::chrono::nanoseconds patience = std::chrono::seconds(5);  // with a member
  // With members that do not say which images they have, while a start can do without.
  std::chrono::nanoseconds short_patience = std::chrono::milliseconds(500);
  // After an attempt to send that failed; doubled up to a minute while it fails again.
  std::chrono::nanoseconds retry = std::chrono::seconds(1);
  // The last process may not have sent its newest image. That waits for so long, because a start
  // needs the nodes' disks for its promises and its first commit.
  std::chrono::nanoseconds after_start = std::chrono::milliseconds(100);
};

class MemberImages final : public ImageDirectory {
 public:
  // `name`: of the journal, which outlives this.
  MemberImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal, std::string name,
               MemberImagesOptions options = {});
  ~MemberImages() noexcept(false) override;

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
  kj::Promise<Result<ImagePoint>> peek(TxId txid) override { return own_->peek(txid); }
  kj::Promise<Result<LoadedImage>> load(
      TxId txid, std::function<Result<void>(ImageSource&)> declare) override {
    return own_->load(txid, std::move(declare));
  }
  kj::Promise<Result<void>> verify(TxId txid, Pace pace) override {
    return own_->verify(txid, std::move(pace));
  }
  kj::Promise<Result<void>> set_aside(TxId txid) override { return own_->set_aside(txid); }
  kj::Promise<Result<std::vector<ImageInfo>>> retain(std::size_t keep) override {
    return own_->retain(keep);
  }

 private:
  struct Offer {
    LogPosition position;
    std::string address;
    std::uint64_t bytes = 0;
  };

  Task<void> send_again_and_again();
  kj::Promise<void> when_due();
  void wake();
  Task<Result<void>> send_newest();
  Task<Result<void>> send_to(std::string address, LogPosition position, std::uint64_t bytes);
  Task<Result<bool>> do_fetch(TxId least, TxId most);
  Task<std::vector<ImageInfo>> do_held_elsewhere();
  Task<Result<void>> fetch_from(Offer offer);
  Task<void> remove_below(TxId log_start);
  Task<std::vector<Offer>> offers(TxId newest, std::chrono::nanoseconds patience);
  std::vector<std::string> members() const;
  JournalIdentity identity() const { return {name_, journal_.namespace_id(), journal_.lineage()}; }

  Seams seams_;
  kj::Own<ImageDirectory> own_;
  const Journal& journal_;
  const std::string name_;
  const MemberImagesOptions options_;
  bool due_ = false;
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
