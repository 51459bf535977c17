#include "journal/open/host_images.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/result.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "fsimage/image_names.h"
#include "fsimage/image_pace.h"
#include "fsimage/image_publisher.h"
#include "fsimage/image_verifier.h"
#include "fsimage/section_loader.h"
#include "journal/member_addresses.h"
#include "journal/wire/image_client.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kHandoverPatience{5};
// The attempts span about half an hour, because a new node takes no image before it has the log.
constexpr unsigned kHandoverAttempts = 40;

class HostImages final : public ImageDirectory {
 public:
  HostImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal,
             HostImagesOptions options)
      : seams_(seams),
        own_(kj::mv(own)),
        journal_(journal),
        options_(std::move(options)),
        node_path_(std::filesystem::path(options_.directory).parent_path() / options_.journal /
                   "images") {
    merge();
  }

  const std::vector<ImageInfo>& images() const override { return all_; }
  kj::Promise<Result<SavedImage>> save(ImagePoint point, std::function<void(ImageSink&)> declare,
                                       SaveOptions options) override {
    return merged(own_->save(std::move(point), std::move(declare), std::move(options)));
  }
  kj::Promise<Result<SavedImage>> receive(LogPosition position, ImagePieces pieces,
                                          Pace pace) override {
    return merged(own_->receive(position, std::move(pieces), std::move(pace)));
  }
  kj::Promise<Result<void>> set_aside(TxId txid) override { return merged(own_->set_aside(txid)); }
  kj::Promise<Result<bool>> fetch(TxId, TxId) override { return Result<bool>(false); }
  kj::Promise<Result<kj::Own<File>>> open_file(TxId txid) override {
    if (is_own(txid)) return own_->open_file(txid);
    return open_at_node(txid, {.direct = true});
  }
  kj::Promise<Result<ImagePoint>> peek(TxId txid) override { return do_peek(txid); }
  kj::Promise<Result<LoadedImage>> load(
      TxId txid, std::function<Result<void>(ImageSource&)> declare) override {
    return do_load(txid, std::move(declare));
  }
  kj::Promise<Result<void>> verify(TxId txid, Pace pace) override {
    if (is_own(txid)) return own_->verify(txid, std::move(pace));
    return verify_at_node(txid, give_way_at(seams_.clock, std::move(pace)));
  }
  kj::Promise<Result<std::vector<ImageInfo>>> retain(std::size_t keep) override {
    return do_retain(keep);
  }
  kj::Promise<void> refresh() override { return do_refresh(); }
  kj::Promise<Result<void>> deliver() override {
    return kj::Promise<void>(hand_over()).then([this] {
      hand_over_later();
      return ok();
    });
  }

 private:
  bool is_own(TxId txid) const {
    return std::ranges::count(own_->images(), txid, &ImageInfo::txid) > 0;
  }
  JournalIdentity identity() const {
    return {options_.journal, journal_.namespace_id(), journal_.lineage()};
  }

  void merge() {
    all_ = own_->images();
    for (const ImageInfo& image : at_node_)
      if (!is_own(image.txid)) all_.push_back(image);
    std::ranges::sort(all_, std::ranges::greater(), &ImageInfo::txid);
  }
  template <typename T>
  kj::Promise<T> merged(kj::Promise<T> change) {
    return change.then([this](T result) {
      merge();
      return result;
    });
  }

  // --- Reading in the node's folder ---

  Task<Result<kj::Own<File>>> open_at_node(TxId txid, OpenMode mode) {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(node_path_));
    co_return co_await folder->open(image_name(txid), mode);
  }
  Task<Result<kj::Own<ImageReader>>> read_at_node(TxId txid, OpenMode mode = {}) {
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open_at_node(txid, mode));
    co_return co_await ImageReader::open(kj::mv(file));
  }
  Task<Result<void>> verify_at_node(TxId txid, GiveWay give_way) {
    CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image,
                        co_await read_at_node(txid, OpenMode{.direct = true}));
    co_return co_await verify_image(*image, seams_.workers, give_way);
  }
  Task<Result<LoadedImage>> load_at_node(TxId txid,
                                         std::function<Result<void>(ImageSource&)> declare) {
    CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await read_at_node(txid));
    co_return co_await load_sections(*image, seams_.workers, std::move(declare));
  }

  // The node may have another journal of this name, or know more of the log than this process.
  Task<Result<std::vector<ImageInfo>>> list_at_node() {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(node_path_));
    CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await folder->list());
    std::vector<ImageInfo> found;
    for (const std::string& name : names) {
      const TxId txid = parse_image_name(name).value_or(TxId{0});
      if (txid.value == 0 || txid > journal_.status().last) continue;
      const Result<kj::Own<ImageReader>> image = co_await read_at_node(txid);
      if (!image) continue;
      const ImageHeader& header = (*image)->header();
      if (header.namespace_id == journal_.namespace_id() && header.lineage == journal_.lineage() &&
          header.txid == txid.value)
        found.push_back({txid, (*image)->file_bytes(), (*image)->toc().raw_bytes()});
    }
    co_return found;
  }
  Task<void> do_refresh() {
    const Result<std::vector<ImageInfo>> listed = co_await list_at_node();
    has_node_ = listed.has_value();
    at_node_ = listed.value_or(std::vector<ImageInfo>());
    merge();
  }

  Task<Result<ImagePoint>> do_peek(TxId txid) {
    const Turns::Turn turn = co_await using_.take();
    if (is_own(txid)) co_return co_await own_->peek(txid);
    CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await read_at_node(txid));
    co_return image->point();
  }

  Task<Result<LoadedImage>> do_load(TxId txid, std::function<Result<void>(ImageSource&)> declare) {
    const Turns::Turn turn = co_await using_.take();
    if (is_own(txid)) {
      hand_over_later();
      co_return co_await merged(own_->load(txid, declare));
    }
    // The node shortens no file that has a second name. If the link fails, the load goes on,
    // and a purge at that moment makes it fail.
    const std::string path = node_path_ + "/" + image_name(txid);
    auto linked = co_await link(path, kLoadLink);
    Result<LoadedImage> loaded = co_await load_at_node(txid, declare);
    if (linked) (void)co_await (*linked)->remove(image_link_name(kLoadLink));
    if (!loaded &&
        (loaded.error().code() == ErrorCode::kDamaged || loaded.error().code() == ErrorCode::kIo))
      for (std::string& address : member_addresses(journal_.configuration()))
        tasks_.add(cause_check(std::move(address), txid));
    co_return loaded;
  }

  // A node verifies its images when a reader leaves early, and replaces a corrupt one (R41).
  Task<void> cause_check(std::string address, TxId txid) {
    (void)co_await ImageDownload::open(seams_, address, identity(), txid, kHandoverPatience);
  }

  // Makes the link in the replica's directory, and returns that directory.
  Task<Result<kj::Own<Directory>>> link(std::string path, std::uint32_t number) {
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                        co_await seams_.disk.open_directory(options_.directory));
    (void)co_await folder->remove(image_link_name(number));  // a cancelled task may have left it
    CO_TRY(co_await folder->link(path, image_link_name(number)));
    co_return kj::mv(folder);
  }

  Task<Result<std::vector<ImageInfo>>> do_retain(std::size_t keep) {
    const Turns::Turn turn = co_await using_.take();
    CO_TRY(co_await merged(own_->retain(keep)));
    co_await do_refresh();
    std::vector<ImageInfo> kept = all_;
    kept.resize(std::min(keep, kept.size()));
    co_return kept;
  }

  // --- Handing over ---

  // The replica hands nothing over if it must keep more images than a node does.
  bool has_spare() const { return options_.images_kept <= kImagesKept && !own_->images().empty(); }

  void hand_over_later() {
    if (has_spare() && !std::exchange(is_retrying_, true)) tasks_.add(retry());
  }
  Task<void> retry() {
    Backoff pauses(seams_.random, std::chrono::seconds(1), std::chrono::minutes(1));
    for (unsigned attempt = 0; attempt < kHandoverAttempts && has_spare(); ++attempt) {
      co_await seams_.clock.after(pauses.next());
      co_await hand_over();
    }
    is_retrying_ = false;
  }

  Task<void> hand_over() {
    const Turns::Turn handing = co_await handing_.take();
    co_await do_refresh();
    if (!has_spare() || !has_node_) co_return;
    const ImageInfo newest = own_->images().front();
    Result<bool> is_taken = false;
    if (newest.txid == all_.front().txid && newest.txid != refused_)
      is_taken = co_await offer(newest);
    const Turns::Turn turn = co_await using_.take();
    co_await do_refresh();
    const std::vector<ImageInfo> own = own_->images();
    for (const ImageInfo& image : own) {
      const auto is_no_older = [&](const ImageInfo& other) { return other.txid >= image.txid; };
      if ((image.txid == newest.txid && is_taken.value_or(false)) ||
          std::cmp_greater_equal(std::ranges::count_if(at_node_, is_no_older), kImagesKept))
        (void)co_await merged(own_->drop(image.txid));
    }
  }

  // Asks all members, because only the node itself can tell that it is on this disk.
  Task<Result<bool>> offer(ImageInfo image) {
    CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await own_->peek(image.txid));
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await own_->open_file(image.txid));
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await link(file->path(), offer_link_));
    const wire::OpenWriteImage request{point.position, image.bytes, offer_link_};
    kj::Vector<kj::Promise<Result<void>>> asking;
    for (const std::string& address : member_addresses(journal_.configuration()))
      asking.add(
          upload_image(seams_, address, identity(), request, *file, pace(), kHandoverPatience));
    kj::Promise<kj::Array<Result<void>>> all = kj::joinPromises(asking.releaseAsArray());
    const kj::Array<Result<void>> answers = co_await kj::mv(all);
    CO_TRY(co_await folder->remove(image_link_name(offer_link_)));
    bool is_stored = false;
    for (const Result<void>& answer : answers) {
      is_stored = is_stored || answer.has_value();
      if (!answer && answer.error().code() == ErrorCode::kDamaged) refused_ = image.txid;
    }
    if (!is_stored) co_return false;
    // A node of an earlier release knows no link, and has taken a copy.
    co_return co_await folder->may_have_other_names(image_name(image.txid));
  }
  Pace pace() const {
    return beside_log(seams_.clock, [this] { return journal_.status().last.value; });
  }

  static constexpr std::uint32_t kLoadLink = 0;

  Seams seams_;
  kj::Own<ImageDirectory> own_;
  const Journal& journal_;
  const HostImagesOptions options_;
  const std::string node_path_;
  const std::uint32_t offer_link_ = 1 + static_cast<std::uint32_t>(seams_.random.below(UINT32_MAX));
  std::vector<ImageInfo> at_node_;
  std::vector<ImageInfo> all_;  // of both folders, newest first
  TxId refused_;                // another offer would not help
  bool has_node_ = false;
  bool is_retrying_ = false;
  Turns using_;  // of what reads or removes an own image
  Turns handing_;
  Tasks tasks_;  // destroyed first
};

}  // namespace

kj::Own<ImageDirectory> shared_with_node(Seams seams, kj::Own<ImageDirectory> own,
                                         const Journal& journal, HostImagesOptions options) {
  if (std::filesystem::path(options.directory).filename() != kImagesOfService) return own;
  return kj::heap<HostImages>(seams, kj::mv(own), journal, std::move(options));
}

}  // namespace varve
