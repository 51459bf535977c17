#include "journal/kinds/member_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/result.h"
#include "fsimage/image_pace.h"
#include "journal/member_addresses.h"
#include "journal/wire/image_client.h"

namespace varve {

MemberImages::MemberImages(Seams seams, kj::Own<ImageDirectory> own, const Journal& journal,
                           std::string name, MemberImagesOptions options)
    : seams_(seams),
      own_(kj::mv(own)),
      journal_(journal),
      name_(std::move(name)),
      options_(options) {
  tasks_.add(send_again_and_again());
  tasks_.add(seams_.clock.after(options_.after_start).then([this] { wake(); }));
}

MemberImages::~MemberImages() noexcept(false) {}

std::vector<std::string> MemberImages::members() const {
  return member_addresses(journal_.configuration());
}

// What the members have, newest first. Those that do not answer have nothing.
Task<std::vector<MemberImages::Offer>> MemberImages::offers(TxId newest,
                                                            std::chrono::nanoseconds patience) {
  const std::vector<std::string> addresses = members();
  kj::Vector<kj::Promise<Result<std::vector<wire::HeldImage>>>> asking;
  for (const std::string& address : addresses)
    asking.add(ask_for_images(seams_, address, identity(), newest, patience));
  kj::Promise<kj::Array<Result<std::vector<wire::HeldImage>>>> all =
      kj::joinPromises(asking.releaseAsArray());
  const kj::Array<Result<std::vector<wire::HeldImage>>> answers = co_await kj::mv(all);
  std::vector<Offer> offers;
  for (std::size_t i = 0; i < answers.size(); ++i)
    if (answers[i])
      for (const wire::HeldImage& image : *answers[i])
        offers.push_back({image.position, addresses[i], image.bytes});
  std::ranges::stable_sort(offers, std::ranges::greater(),
                           [](const Offer& offer) { return offer.position.txid; });
  co_return offers;
}

// --- Sending ---

kj::Promise<Result<SavedImage>> MemberImages::save(ImagePoint point,
                                                   std::function<void(ImageSink&)> declare,
                                                   SaveOptions options) {
  return own_->save(std::move(point), std::move(declare), std::move(options))
      .then([this](Result<SavedImage>&& saved) {
        if (saved) wake();
        return kj::mv(saved);
      });
}

void MemberImages::wake() {
  due_ = true;
  if (waiting_.get() != nullptr) waiting_->fulfill();
}

kj::Promise<void> MemberImages::when_due() {
  if (due_) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting_ = kj::mv(paf.fulfiller);
  return kj::mv(paf.promise);
}

Task<void> MemberImages::send_again_and_again() {
  std::chrono::nanoseconds retry = options_.retry;
  std::string said;
  while (true) {
    co_await when_due();
    due_ = false;
    const Result<void> sent = co_await send_newest();
    if (sent) {
      retry = options_.retry;
      said.clear();
      continue;
    }
    if (said != sent.error().text()) seams_.log(LogLevel::kWarning, sent.error().text());
    said = sent.error().text();
    co_await seams_.clock.after(retry);
    retry = std::min<std::chrono::nanoseconds>(2 * retry, std::chrono::minutes(1));
    due_ = true;
  }
}

Task<Result<void>> MemberImages::send_newest() {
  if (own_->images().empty()) co_return ok();
  const ImageInfo newest = own_->images().front();
  CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await own_->peek(newest.txid));
  const std::vector<Offer> held = co_await offers(newest.txid, options_.patience);
  if (!held.empty() && held.front().position.txid >= newest.txid) co_return ok();
  std::string problems;
  const std::vector<std::string> addresses = members();
  for (const std::string& address : addresses) {
    const Result<void> sent = co_await send_to(address, point.position, newest.bytes);
    if (sent || sent.error().code() == ErrorCode::kExists) co_return ok();
    problems += fmt::format(" {};", sent.error().text());
  }
  co_return fail(
      ErrorCode::kIo,
      fmt::format("the image of txid {} is on no journal node yet, and the log below is kept:{}",
                  newest.txid.value, problems));
}

Task<Result<void>> MemberImages::send_to(std::string address, LogPosition position,
                                         std::uint64_t bytes) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await own_->open_file(position.txid));
  Pace pace = beside_log(seams_.clock, [this] { return journal_.status().last.value; });
  wire::OpenWriteImage image;
  image.position = position;
  image.bytes = bytes;
  CO_TRY(co_await upload_image(seams_, address, identity(), image, *file, std::move(pace),
                               options_.patience));
  seams_.log(LogLevel::kInfo,
             fmt::format("the image of txid {} is on {} too", position.txid.value, address));
  co_return ok();
}

// --- Fetching ---

Task<Result<bool>> MemberImages::do_fetch(TxId least, TxId most) {
  std::optional<Error> problem;
  std::vector<Offer> held = co_await offers(TxId{0}, options_.short_patience);
  if (held.empty() && least.value > 0) held = co_await offers(TxId{0}, options_.patience);
  for (const Offer& offer : held) {
    if (offer.position.txid < least) break;
    if (offer.position.txid > most) continue;
    const Result<void> fetched = co_await fetch_from(offer);
    if (fetched) {
      co_await remove_below(journal_.start().txid);
      co_return true;
    }
    seams_.log(LogLevel::kWarning, fetched.error().text());
    problem = fetched.error();
  }
  if (problem) co_return fail(*problem);
  co_return false;
}

Task<std::vector<ImageInfo>> MemberImages::do_held_elsewhere() {
  std::vector<Offer> held = co_await offers(TxId{0}, options_.short_patience);
  if (held.empty()) held = co_await offers(TxId{0}, options_.patience);
  std::vector<ImageInfo> images;
  for (const Offer& offer : held)
    if (images.empty() || images.back().txid != offer.position.txid)
      images.push_back({offer.position.txid, offer.bytes});
  co_return images;
}

// The log goes on from none of these any more. A standby makes no checkpoints that would remove
// them.
Task<void> MemberImages::remove_below(TxId log_start) {
  const auto useful = std::ranges::count_if(
      own_->images(), [log_start](const ImageInfo& image) { return image.txid >= log_start; });
  const auto kept = co_await own_->retain(static_cast<std::size_t>(useful));
  if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("removing old images").text());
}

Task<Result<void>> MemberImages::fetch_from(Offer offer) {
  const TxId txid = offer.position.txid;
  CO_ASSIGN_OR_RETURN(
      kj::Own<ImageDownload> download,
      co_await ImageDownload::open(seams_, offer.address, identity(), txid, options_.patience));
  CO_TRY(co_await own_->receive(offer.position, download->pieces(), {}));
  seams_.log(LogLevel::kInfo,
             fmt::format("the image of txid {} came from {}", txid.value, offer.address));
  co_return ok();
}

}  // namespace varve
