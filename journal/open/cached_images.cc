#include "journal/open/cached_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/backoff.h"
#include "base/result.h"

namespace varve {

CachedImages::CachedImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal,
                           kj::Own<ImageHolders> holders, CachedImagesOptions options)
    : seams_(seams),
      own_(kj::mv(own)),
      journal_(journal),
      holders_(kj::mv(holders)),
      options_(options) {
  tasks_.add(send_again_and_again());
  tasks_.add(seams_.clock.after(options_.after_start).then([this] { wake(); }));
}

// --- Sending ---

kj::Promise<Result<SavedImage>> CachedImages::save(ImagePoint point,
                                                   std::function<void(ImageSink&)> declare,
                                                   SaveOptions options) {
  return own_->save(std::move(point), std::move(declare), std::move(options))
      .then([this](Result<SavedImage>&& saved) -> kj::Promise<Result<SavedImage>> {
        if (saved && options_.save_sends) return send_saved(*saved);
        if (saved) wake();
        return kj::mv(saved);
      });
}

Task<Result<SavedImage>> CachedImages::send_saved(SavedImage saved) {
  // Wake the background task in any case, so that it sends the image if this attempt fails or the
  // caller drops this task.
  const auto again = kj::defer([this] { wake(); });
  [[maybe_unused]] const Result<void> sent = co_await send_newest();
  co_return saved;
}

void CachedImages::wake() {
  due_ = true;
  if (waiting_.get() != nullptr) waiting_->fulfill();
}

kj::Promise<void> CachedImages::when_due() {
  if (due_) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting_ = kj::mv(paf.fulfiller);
  return kj::mv(paf.promise);
}

Task<void> CachedImages::send_again_and_again() {
  Backoff pauses(seams_.random, options_.retry, std::chrono::minutes(1));
  while (true) {
    co_await when_due();
    due_ = false;
    const Result<void> sent = co_await send_newest();
    if (sent) {
      pauses.reset();
      unsent_.clear();
      continue;
    }
    if (unsent_.note(sent.error())) seams_.log(LogLevel::kWarning, sent.error().text());
    co_await seams_.clock.after(pauses.next());
    due_ = true;
  }
}

Task<Result<void>> CachedImages::send_newest() {
  const Turns::Turn turn = co_await sending_.take();
  CO_TRY(co_await own_->deliver());
  if (own_->images().empty()) co_return ok();
  const ImageInfo newest = own_->images().front();
  CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await own_->peek(newest.txid));
  co_return co_await holders_->send(*own_, point, newest.bytes);
}

// --- Fetching ---

Task<Result<bool>> CachedImages::do_fetch(TxId least, TxId most) {
  std::optional<Error> problem;
  CO_ASSIGN_OR_RETURN(const std::vector<Offer> held, co_await holders_->offers(least.value > 0));
  for (const Offer& offer : held) {
    if (offer.position.txid < least) break;
    if (offer.position.txid > most) continue;
    const Result<void> fetched = co_await holders_->fetch(offer, *own_);
    if (fetched) {
      seams_.log(LogLevel::kInfo, fmt::format("the image of txid {} came from {}",
                                              offer.position.txid.value, offer.address));
      co_await remove_below(journal_.start().txid);
      co_return true;
    }
    seams_.log(LogLevel::kWarning, fetched.error().text());
    problem = fetched.error();
  }
  if (problem) co_return fail(*problem);
  co_return false;
}

Task<std::vector<ImageInfo>> CachedImages::do_held_elsewhere() {
  const Result<std::vector<Offer>> held = co_await holders_->offers(true);
  std::vector<ImageInfo> images;
  if (!held) co_return images;
  for (const Offer& offer : *held)
    if (images.empty() || images.back().txid != offer.position.txid)
      images.push_back({offer.position.txid, offer.bytes, offer.raw_bytes});
  co_return images;
}

// Removes the own images below `log_start`, from which the log can no longer be replayed. A standby
// makes no checkpoints, which would otherwise remove them.
Task<void> CachedImages::remove_below(TxId log_start) {
  const auto useful = std::ranges::count_if(
      own_->images(), [log_start](const ImageInfo& image) { return image.txid >= log_start; });
  const auto kept = co_await own_->retain(static_cast<std::size_t>(useful));
  if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("removing old images").text());
}

}  // namespace varve
