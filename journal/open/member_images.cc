#include "journal/open/member_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/result.h"
#include "fsimage/image_pace.h"
#include "journal/member_addresses.h"
#include "journal/wire/image_client.h"

namespace varve {
namespace {

// With members that do not say which images they have, while a start can do without.
constexpr std::chrono::milliseconds kOffersPatience{500};

class MemberHolders final : public ImageHolders {
 public:
  MemberHolders(Seams seams, const Journal& journal, std::string name,
                std::chrono::nanoseconds patience)
      : seams_(seams), journal_(journal), name_(std::move(name)), patience_(patience) {}

  Task<Result<std::vector<Offer>>> offers(bool needed) override;
  Task<Result<void>> send(ImageDirectory& from, ImagePoint point, std::uint64_t bytes) override;
  Task<Result<void>> fetch(Offer offer, ImageDirectory& into) override;
  Task<Result<bool>> probe(TxId least, std::uint64_t read_bytes_max) override;
  Task<void> make_room(std::uint64_t bytes) override {
    co_await ask_all(TxId{0}, patience_, bytes);
  }

 private:
  struct Asked {
    std::vector<Offer> offers;    // newest first
    std::optional<Error> silent;  // of a member that has not answered
    bool is_answered = false;
  };

  Task<Asked> ask_all(TxId newest, std::chrono::nanoseconds patience, std::uint64_t room_bytes = 0);
  Task<Result<void>> send_to(std::string address, ImageDirectory& from, LogPosition position,
                             std::uint64_t bytes);
  std::vector<std::string> members() const { return member_addresses(journal_.configuration()); }
  JournalIdentity identity() const { return {name_, journal_.namespace_id(), journal_.lineage()}; }

  Seams seams_;
  const Journal& journal_;
  const std::string name_;
  const std::chrono::nanoseconds patience_;
};

Task<MemberHolders::Asked> MemberHolders::ask_all(TxId newest, std::chrono::nanoseconds patience,
                                                  std::uint64_t room_bytes) {
  const std::vector<std::string> addresses = members();
  kj::Vector<kj::Promise<Result<std::vector<wire::HeldImage>>>> asking;
  for (const std::string& address : addresses)
    asking.add(ask_for_images(seams_, address, identity(), newest, patience, room_bytes));
  kj::Promise<kj::Array<Result<std::vector<wire::HeldImage>>>> all =
      kj::joinPromises(asking.releaseAsArray());
  const kj::Array<Result<std::vector<wire::HeldImage>>> answers = co_await kj::mv(all);
  Asked asked;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    asked.is_answered = asked.is_answered || answers[i].has_value();
    if (!answers[i]) asked.silent = answers[i].error();
    for (const wire::HeldImage& image : answers[i].value_or(std::vector<wire::HeldImage>()))
      asked.offers.push_back({image.position, addresses[i], image.bytes, image.raw_bytes});
  }
  std::ranges::stable_sort(asked.offers, std::ranges::greater(),
                           [](const Offer& offer) { return offer.position.txid; });
  co_return asked;
}

// The log may be purged when one member has the image. So each silent one may have the only one.
Task<Result<std::vector<ImageHolders::Offer>>> MemberHolders::offers(bool needed) {
  Asked asked = co_await ask_all(TxId{0}, kOffersPatience);
  if (asked.offers.empty() && (needed || !asked.is_answered))
    asked = co_await ask_all(TxId{0}, patience_);
  const TxId start = journal_.start().txid;
  const TxId newest = asked.offers.empty() ? TxId{0} : asked.offers.front().position.txid;
  if (needed && asked.silent && newest < start)
    co_return fail(ErrorCode::kIo,
                   fmt::format("no journal node that answers has an image at or above txid {}: {}",
                               start.value, asked.silent->text()));
  co_return std::move(asked.offers);
}

// The image of a silent member helps no start.
Task<Result<bool>> MemberHolders::probe(TxId least, std::uint64_t read_bytes_max) {
  const Asked asked = co_await ask_all(TxId{0}, patience_);
  if (asked.is_answered && (asked.offers.empty() || asked.offers.front().position.txid < least))
    co_return fail(no_image_for(least));
  if (asked.offers.empty() || asked.offers.front().bytes > read_bytes_max) co_return false;
  // A node verifies its images when a reader leaves early (R41). The next probe learns the result.
  const TxId newest = asked.offers.front().position.txid;
  for (const Offer& offer : asked.offers)
    if (offer.position.txid == newest)
      (void)co_await ImageDownload::open(seams_, offer.address, identity(), newest, patience_);
  co_return true;
}

Task<Result<void>> MemberHolders::send(ImageDirectory& from, ImagePoint point,
                                       std::uint64_t bytes) {
  const TxId txid = point.position.txid;
  const Asked asked = co_await ask_all(txid, patience_);
  const std::vector<Offer>& held = asked.offers;
  if (!held.empty() && held.front().position.txid >= txid) co_return ok();
  std::string problems;
  const std::vector<std::string> addresses = members();
  for (const std::string& address : addresses) {
    const Result<void> sent = co_await send_to(address, from, point.position, bytes);
    if (sent || sent.error().code() == ErrorCode::kExists) co_return ok();
    problems += fmt::format(" {};", sent.error().text());
  }
  co_return fail(
      ErrorCode::kIo,
      fmt::format("the image of txid {} is on no journal node yet, and the log below is kept:{}",
                  txid.value, problems));
}

Task<Result<void>> MemberHolders::send_to(std::string address, ImageDirectory& from,
                                          LogPosition position, std::uint64_t bytes) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await from.open_file(position.txid));
  Pace pace = beside_log(seams_.clock, [this] { return journal_.status().last.value; });
  wire::OpenWriteImage image;
  image.position = position;
  image.bytes = bytes;
  CO_TRY(
      co_await upload_image(seams_, address, identity(), image, *file, std::move(pace), patience_));
  seams_.log(LogLevel::kInfo,
             fmt::format("the image of txid {} is on {} too", position.txid.value, address));
  co_return ok();
}

Task<Result<void>> MemberHolders::fetch(Offer offer, ImageDirectory& into) {
  const TxId txid = offer.position.txid;
  CO_ASSIGN_OR_RETURN(
      kj::Own<ImageDownload> download,
      co_await ImageDownload::open(seams_, offer.address, identity(), txid, patience_));
  CO_TRY(co_await into.receive(offer.position, download->pieces(), {}));
  co_return ok();
}

}  // namespace

kj::Own<ImageHolders> members_as_holders(Seams seams, const Journal& journal, std::string name,
                                         std::chrono::nanoseconds patience) {
  return kj::heap<MemberHolders>(seams, journal, std::move(name), patience);
}

}  // namespace varve
