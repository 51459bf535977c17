#include "journal/open/host_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/backoff.h"
#include "base/result.h"
#include "journal/wire/image_stream.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kDeliveryPauseMin{1};
constexpr std::chrono::minutes kDeliveryPauseMax{1};
// The attempts span about half an hour, because a new node takes no image before it has the log.
constexpr unsigned kHandoverAttempts = 40;

bool has_usable(const ImageDirectory& folder, TxId txid) {
  return std::ranges::any_of(folder.images(), [txid](const ImageInfo& image) {
    return image.txid == txid && !image.is_bad();
  });
}

}  // namespace

HostImages::HostImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal)
    : seams_(seams), journal_(journal), own_(kj::mv(own)) {}

void HostImages::set_neighbour(std::string folder, kj::Own<OwnNode> node) {
  neighbour_ = kj::heap<ImageDirectory>(seams_, std::move(folder), journal_.namespace_id(),
                                        journal_.lineage());
  node_ = kj::mv(node);
}

void HostImages::set_holders(kj::Own<ImageHolders> holders, SendingOptions options) {
  holders_ = kj::mv(holders);
  save_sends_ = options.save_sends;
  tasks_.add(keep_delivering());
  deliver_after(options.after_start);
}

// --- Listing and reading ---

Task<Result<void>> HostImages::refresh() {
  co_await list_neighbour();
  co_return co_await own_->refresh();
}

// The folder may belong to another user, so its error counts only when no other place has an image.
Task<void> HostImages::list_neighbour() {
  if (neighbour_.get() == nullptr) co_return;
  neighbour_listed_ = co_await neighbour_->refresh();
  log_end_ = journal_.status().last;
}

std::vector<ImageInfo> HostImages::images() const {
  std::vector<ImageInfo> all = own_->images();
  if (neighbour_.get() == nullptr || !neighbour_listed_) return all;
  for (const ImageInfo& image : neighbour_->images()) {
    if (image.is_bad() || image.txid > log_end_ || has_usable(*own_, image.txid)) continue;
    std::erase_if(all, [&](const ImageInfo& bad) { return bad.txid == image.txid; });
    all.push_back(image);
  }
  std::ranges::sort(all, std::ranges::greater(), &ImageInfo::txid);
  return all;
}

ImageInfo HostImages::newest() const {
  for (const ImageInfo& image : images())
    if (!image.is_bad()) return image;
  return {};
}

ImageDirectory& HostImages::folder_of(TxId txid) {
  if (neighbour_.get() == nullptr || has_usable(*own_, txid)) return *own_;
  return has_usable(*neighbour_, txid) ? *neighbour_ : *own_;
}

Task<Result<ImagePoint>> HostImages::peek(TxId txid) {
  const Turns::Turn turn = co_await using_.take();
  co_return co_await folder_of(txid).peek(txid);
}

Task<Result<void>> HostImages::verify(TxId txid) {
  const Turns::Turn turn = co_await using_.take();
  co_return co_await folder_of(txid).verify(txid, nullptr);
}

Task<Result<LoadedImage>> HostImages::load(TxId txid,
                                           std::function<Result<void>(ImageSource&)> declare) {
  const Turns::Turn turn = co_await using_.take();
  ImageDirectory& folder = folder_of(txid);
  if (&folder != own_.get() && node_.get() != nullptr)
    co_return co_await node_->load(folder, txid, std::move(declare));
  if (has_spare()) deliver_after(kDeliveryPauseMin);
  co_return co_await folder.load(txid, std::move(declare));
}

Task<Result<bool>> HostImages::probe(TxId least, std::uint64_t read_bytes_max, Pace pace) {
  if (holders_.get() != nullptr) co_return co_await holders_->probe(least, read_bytes_max);
  CO_TRY(co_await refresh());
  const ImageInfo image = newest();
  if (image.txid < least) co_return fail(no_image_for(least));
  if (image.bytes > read_bytes_max) co_return false;
  CO_TRY(co_await folder_of(image.txid).verify(image.txid, std::move(pace)));
  co_return true;
}

// --- Writing and removing ---

Task<Result<SavedImage>> HostImages::save(ImagePoint point, std::function<void(ImageSink&)> declare,
                                          SaveOptions options) {
  co_await list_neighbour();
  // An eighth more allows for the growth of the state, and of the log meanwhile.
  const std::uint64_t wanted = next_image_bytes() + (next_image_bytes() / 8);
  const Result<std::uint64_t> free = co_await own_->free_bytes();
  if (free && *free < wanted) {
    seams_.log(LogLevel::kInfo, fmt::format("{} has only {} bytes free, so older images make room",
                                            own_->path(), *free));
    co_await make_room(wanted);
  }
  Result<SavedImage> saved =
      co_await own_->save(std::move(point), std::move(declare), std::move(options));
  too_few_bytes_ = 0;
  // A frozen state is declared only once, so the room is made for the next attempt.
  if (!saved && saved.error().code() == ErrorCode::kNoSpace)
    too_few_bytes_ = (co_await own_->free_bytes()).value_or(0);
  if (!saved || holders_.get() == nullptr) co_return saved;
  // The background task sends the image if this attempt fails, or if the caller drops this task.
  KJ_DEFER(deliver_after({}));
  if (save_sends_) (void)co_await deliver();
  co_return saved;
}

std::uint64_t HostImages::next_image_bytes() const {
  ImageInfo last;
  for (const ImageDirectory* folder : {own_.get(), neighbour_.get()})
    if (folder != nullptr && !folder->images().empty() && folder->images().front().txid > last.txid)
      last = folder->images().front();
  return std::max(last.bytes, std::min(too_few_bytes_, kAllRoom / 2));
}

Task<bool> HostImages::is_short_of_space() {
  const Result<std::uint64_t> free = co_await own_->free_bytes();
  co_return free.value_or(kAllRoom) <= next_image_bytes();
}

Task<void> HostImages::make_room(std::uint64_t bytes) {
  Turns::Turn turn = co_await using_.take();
  const Result<std::uint64_t> free = co_await own_->make_room(bytes, journal_.start().txid);
  turn.end();
  if (!free) seams_.log(LogLevel::kWarning, free.error().within("making room").text());
  if (free.value_or(0) < bytes && holders_.get() != nullptr) co_await holders_->make_room(bytes);
}

Task<Result<void>> HostImages::retain(std::size_t keep) {
  const Turns::Turn turn = co_await using_.take();
  CO_TRY(co_await own_->retain(keep, journal_.start().txid));
  co_await list_neighbour();
  co_return ok();
}

Task<Result<void>> HostImages::set_aside_above(TxId txid) {
  const Turns::Turn turn = co_await using_.take();
  CO_TRY(co_await own_->refresh());
  const std::vector<ImageInfo> own = own_->images();
  for (const ImageInfo& image : own)
    if (image.txid > txid) CO_TRY(co_await own_->set_aside(image.txid));
  co_return ok();
}

// --- Sending ---

void HostImages::deliver_after(std::chrono::nanoseconds delay) {
  tasks_.add(seams_.clock.after(delay).then([this] {
    is_due_ = true;
    due_.raise();
  }));
}

Task<void> HostImages::keep_delivering() {
  Backoff pauses(seams_.random, kDeliveryPauseMin, kDeliveryPauseMax);
  co_await due_.wait();
  for (unsigned attempt = 0;; ++attempt) {
    if (std::exchange(is_due_, false)) {
      attempt = 0;
      pauses.reset();
    }
    const Result<void> sent = co_await deliver();
    if (sent) unsent_.clear();
    if (!sent && unsent_.note(sent.error())) seams_.log(LogLevel::kWarning, sent.error().text());
    if (is_due_) continue;
    kj::Promise<void> next = due_.wait();
    if (!sent || (has_spare() && attempt < kHandoverAttempts))
      next = next.exclusiveJoin(seams_.clock.after(pauses.next()));
    co_await kj::mv(next);
  }
}

Task<Result<void>> HostImages::deliver(TxId least) {
  const Turns::Turn turn = co_await sending_.take();
  CO_TRY(co_await refresh());
  if (has_spare()) (void)co_await hand_over();  // an image that the node does not take stays here
  const ImageInfo image = newest();
  if (image.txid < least) {
    CO_ASSIGN_OR_RETURN(const std::vector<ImageInfo> held, co_await held_elsewhere());
    if (!held.empty() && held.front().txid >= least) co_return ok();
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("the image of txid {} is gone, or corrupt", least.value));
  }
  if (image.txid == TxId() || holders_.get() == nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await peek(image.txid));
  co_return co_await holders_->send(folder_of(image.txid), point, image.bytes);
}

bool HostImages::has_spare() const {
  return node_.get() != nullptr && node_->keeps_enough() && !own_->images().empty();
}

Task<Result<void>> HostImages::hand_over() {
  CO_TRY(co_await seams_.disk.open_directory(neighbour_->path()));  // the host may have no node
  const ImageInfo image = newest();
  Result<bool> is_taken = false;
  if (has_usable(*own_, image.txid)) is_taken = co_await node_->offer(*own_, image);
  const Turns::Turn turn = co_await using_.take();
  co_await list_neighbour();
  CO_TRY(neighbour_listed_);
  // The node has just verified a file that it has taken. Any other of its files may be corrupt.
  const std::size_t keep = is_taken.value_or(false) ? 1 : kImagesKept;
  CO_TRY(co_await own_->retain(keep, journal_.start().txid, neighbour_.get()));
  co_return ok();
}

// --- Fetching ---

Task<Result<bool>> HostImages::fetch(TxId least, TxId most) {
  if (holders_.get() == nullptr) {
    if (least > TxId()) CO_TRY(neighbour_listed_);
    co_return false;
  }
  std::optional<Error> problem;
  const bool is_needed = least > TxId() && least <= journal_.start().txid;
  CO_ASSIGN_OR_RETURN(const auto offers, co_await holders_->offers(is_needed));
  for (const ImageHolders::Offer& offer : offers) {
    if (offer.position.txid < least) break;
    if (offer.position.txid > most) continue;
    (void)co_await own_->make_room(offer.bytes, TxId());
    const Result<void> fetched = co_await holders_->fetch(offer, *own_);
    if (!fetched) {
      seams_.log(LogLevel::kWarning, fetched.error().text());
      problem = fetched.error();
      continue;
    }
    seams_.log(LogLevel::kInfo, fmt::format("the image of txid {} came from {}",
                                            offer.position.txid.value, offer.address));
    // A standby may never make a checkpoint, which would remove the images below the log.
    const TxId start = std::min(journal_.start().txid, offer.position.txid);
    const auto useful = std::ranges::count_if(own_->images(), [start](const ImageInfo& image) {
      return !image.is_bad() && image.txid >= start;
    });
    const Result<void> kept = co_await retain(static_cast<std::size_t>(useful));
    if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("removing old images").text());
    co_return true;
  }
  if (problem) co_return fail(*problem);
  co_return false;
}

Task<Result<std::vector<ImageInfo>>> HostImages::held_elsewhere() {
  std::vector<ImageInfo> held;
  if (holders_.get() == nullptr) co_return held;
  CO_ASSIGN_OR_RETURN(const auto offers, co_await holders_->offers(true));
  for (const ImageHolders::Offer& offer : offers)
    if (held.empty() || held.back().txid != offer.position.txid)
      held.push_back({offer.position.txid, offer.bytes, offer.raw_bytes});
  co_return held;
}

Task<Result<TxId>> HostImages::find_newest() {
  CO_TRY(co_await refresh());
  CO_ASSIGN_OR_RETURN(const std::vector<ImageInfo> held, co_await held_elsewhere());
  co_return held.empty() ? newest().txid : std::max(newest().txid, held.front().txid);
}

}  // namespace varve
