#include "journal/open/store_images.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "fsimage/image_pace.h"
#include "fsimage/state_digest.h"
#include "journal/wire/state_votes.h"

namespace varve {
namespace {

class StoreAsHolder final : public ImageHolders {
 public:
  StoreAsHolder(Seams seams, const Journal& journal, StoredImages& images,
                StoreImagesOptions options)
      : seams_(seams), journal_(journal), images_(images), options_(std::move(options)) {}

  void set_others(OtherReplicas others) { others_ = std::move(others); }

  Task<Result<std::vector<Offer>>> offers(bool /*needed*/) override {
    CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> stored, co_await images_.list());
    std::vector<Offer> all;
    all.reserve(stored.size());
    for (const StoredImage& image : stored)
      all.push_back({image.position, options_.address, image.bytes});
    co_return all;
  }

  Task<Result<void>> send(ImageDirectory& from, ImagePoint point,
                          std::uint64_t /*bytes*/) override {
    const Result<void> stored = co_await store(from, point);
    if (!stored)
      co_return fail(stored.error().within(fmt::format(
          "the image of txid {} is not in {} yet", point.position.txid.value, options_.address)));
    if (!has_surplus_) co_return ok();
    const Result<void> retained = co_await images_.retain(options_.images_kept);
    if (!retained) co_return fail(retained.error().within("removing old images"));
    co_return ok();
  }

  Task<Result<void>> fetch(Offer offer, ImageDirectory& into) override {
    CO_TRY(co_await images_.fetch(offer.position.txid, into));
    co_return ok();
  }

  Task<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max) override {
    return images_.probe(least, read_bytes_max);
  }

  // A store does not tell its free space, so a single image gets room when its write has failed.
  Task<void> make_room(std::uint64_t bytes) override {
    if (bytes == kAllRoom) (void)co_await remove_oldest(1);
  }

 private:
  static constexpr std::chrono::milliseconds kVotesLookInterval{20};

  // Older images give way only to one that is verified now (R97).
  Task<Result<void>> remove_oldest(std::size_t keep) {
    CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> stored, co_await images_.list());
    if (stored.size() <= keep) co_return ok();
    CO_TRY(co_await images_.probe(stored.front().position.txid, UINT64_MAX));
    co_return co_await images_.retain(keep);
  }

  Task<Result<void>> store(ImageDirectory& from, ImagePoint point) {
    const TxId txid = point.position.txid;
    CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> stored, co_await images_.list());
    has_surplus_ = stored.size() > options_.images_kept;
    if (!stored.empty() && stored.front().position.txid >= txid) co_return ok();
    if (point.lineage != journal_.lineage())
      co_return fail(ErrorCode::kForeign, "it is of another lineage");
    CO_TRY(co_await hear_votes(from, txid, point.state));
    // A crash may have left surplus images, which occupy the space that the new image needs.
    if (has_surplus_) CO_TRY(co_await images_.retain(options_.images_kept));
    const Pace pace = beside_log(seams_.clock, [this] { return journal_.status().last.value; });
    Result<void> put = co_await images_.put(from, txid, pace);
    for (std::size_t kept = stored.size(); kept > 1; --kept) {
      if (put || put.error().code() != ErrorCode::kNoSpace) break;
      CO_TRY(co_await remove_oldest(kept - 1));
      put = co_await images_.put(from, txid, pace);
    }
    CO_TRY(put);
    has_surplus_ = true;
    seams_.log(LogLevel::kInfo,
               fmt::format("the image of txid {} is in {} too", txid.value, options_.address));
    co_return ok();
  }

  // Waits for the other replicas' state digests at `txid`, and fails if more of them contradict the
  // image than confirm it. A disputed image must not allow a purge (R42). A node sets such an image
  // aside, but a store cannot, so a standby does not upload it.
  Task<Result<void>> hear_votes(ImageDirectory& from, TxId txid, Digest state) {
    if (!others_) co_return ok();
    const auto leads = [](const wire::ReplicaInfo& replica) {
      return replica.role == wire::ReplicaRole::kActive;
    };
    const auto is_busy = [txid](const wire::ReplicaInfo& replica) {
      return replica.role == wire::ReplicaRole::kActive && replica.checked.pending == txid;
    };
    const std::chrono::nanoseconds until = seams_.clock.now() + 2 * options_.lease;
    std::vector<wire::ReplicaInfo> others = others_();
    while (std::ranges::any_of(others, leads) && !all_have_voted(txid, others) &&
           (seams_.clock.now() < until || std::ranges::any_of(others, is_busy))) {
      co_await seams_.clock.after(kVotesLookInterval);
      others = others_();
    }
    std::vector<std::uint64_t> sections;
    // The digests may differ only because the sections have other ids, so compare section by
    // section.
    if (count_votes(txid, state, others).other > 0) {
      CO_ASSIGN_OR_RETURN(const StateDigest own, co_await digest_image(from, txid));
      sections = sections_to_tell(own.sections());
    }
    const StateVotes votes = count_votes(txid, state, others, std::move(sections));
    if (votes.other > votes.same) disputed_ = txid;
    if (disputed_ == txid) co_return fail(ErrorCode::kBusy, "another replica has another state");
    co_return ok();
  }

  Seams seams_;
  const Journal& journal_;
  StoredImages& images_;
  const StoreImagesOptions options_;
  OtherReplicas others_;
  TxId disputed_;
  bool has_surplus_ = false;  // the store may have more images than are kept
};

}  // namespace

void keep_images_in_store(Seams seams, OpenedJournal& opened, StoredImages& images,
                          StoreImagesOptions options) {
  // The first send waits one election timeout, because the other replicas' votes are known by then.
  const SendingOptions sending{.after_start = options.lease, .save_sends = true};
  auto holder = kj::heap<StoreAsHolder>(seams, *opened.journal, images, std::move(options));
  opened.set_others = std::bind_front(&StoreAsHolder::set_others, holder.get());
  opened.images->set_holders(kj::mv(holder), sending);
}

}  // namespace varve
