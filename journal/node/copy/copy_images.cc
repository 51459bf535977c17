#include "journal/node/copy/copy_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_publisher.h"

namespace varve {
namespace {

// An image leaves this part of the reserve to the log, which needs it to begin a reign.
constexpr std::uint64_t kReserveLeftDivisor = 8;

Task<Result<Digest>> digest_of_whole_file(File& file, GiveWay give_way) {
  DigestStream digest;
  AlignedBuffer buffer(kGiveWayBytes);
  for (std::uint64_t at = 0;; at += kGiveWayBytes) {
    if (give_way) co_await give_way();
    CO_ASSIGN_OR_RETURN(const std::size_t got,
                        co_await file.read(at, buffer.span(0, kGiveWayBytes)));
    digest.add(buffer.span(0, got));
    if (got < kGiveWayBytes) co_return digest.finish();
  }
}

}  // namespace

CopyImages::CopyImages(Seams seams, std::string copy, Uuid namespace_id,
                       std::uint64_t reserve_bytes, CopyCounts& counts,
                       std::function<kj::Promise<void>()> lend_reserve)
    : seams_(seams),
      path_(std::move(copy) + "/images"),
      namespace_id_(namespace_id),
      left_free_bytes_(reserve_bytes / kReserveLeftDivisor),
      counts_(counts),
      lend_reserve_(std::move(lend_reserve)) {}

// An image that cannot be read now is left to the scrub.
Task<Result<void>> CopyImages::open() {
  const Turns::Turn turn = co_await turns_.take();
  if (directory_.get() != nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(folder_, co_await seams_.disk.create_directory(path_));
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(path_));
  CO_ASSIGN_OR_RETURN(directory_,
                      co_await ImageDirectory::open(seams_, kj::mv(folder), namespace_id_));
  const std::vector<ImageInfo> found = directory_->images();
  for (const ImageInfo& image : found) {
    const Result<ImagePoint> point = co_await directory_->peek(image.txid);
    if (point) count({point->position, image.bytes, point->state, point->raw_bytes});
    if (!point && point.error().code() == ErrorCode::kDamaged)
      co_await set_aside(image.txid, point.error());
  }
  co_return ok();
}

TxId CopyImages::purge_limit(TxId log_start) const {
  TxId oldest{0};
  for (const wire::HeldImage& image : images_)
    if (image.position.txid >= log_start) oldest = image.position.txid;
  return oldest;
}

bool CopyImages::holds(const LogPosition& position) const {
  return std::ranges::any_of(images_, [&](const wire::HeldImage& image) {
    return image.position.txid == position.txid && image.position.digest == position.digest;
  });
}

Task<Result<void>> CopyImages::do_take_in(wire::HeldImage image, ImagePieces pieces, Pace pace,
                                          std::function<TxId()> log_start) {
  const Turns::Turn turn = co_await turns_.take();
  if (directory_.get() == nullptr)
    co_return fail(ErrorCode::kBusy, fmt::format("the folder {} is not open", path_));
  if (holds(image.position)) co_return ok();
  CO_TRY(co_await make_room(image.bytes, log_start()));
  Arrival arrival{.pieces = std::move(pieces), .log_start = log_start, .bytes_left = image.bytes};
  ImagePieces checked = [this, &arrival]() -> kj::Promise<Result<ImagePiece>> {
    return next_piece(arrival);
  };
  incoming_ = {.bytes = image.bytes};
  KJ_DEFER(incoming_ = {});
  Pace counted = [this, &pace] {
    ++incoming_.steps;
    return pace ? pace() : std::chrono::nanoseconds(0);
  };
  CO_ASSIGN_OR_RETURN(
      const SavedImage saved,
      co_await directory_->receive(image.position, std::move(checked), std::move(counted)));
  co_await count_new(image.position, saved, arrival.file.finish(), log_start());
  co_return ok();
}

Task<Result<kj::Own<File>>> CopyImages::open_offered(std::uint32_t link) {
  const std::string replica =
      std::filesystem::path(path_).parent_path().parent_path() / kImagesOfService;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(replica));
  co_return co_await folder->open(image_link_name(link), OpenMode{.direct = true});
}

Task<Result<void>> CopyImages::adopt(LogPosition position, File& offered, Pace pace,
                                     std::function<TxId()> log_start) {
  const Turns::Turn turn = co_await turns_.take();
  Digest state;
  for (const wire::HeldImage& held : images_)
    if (held.position.txid == position.txid) state = held.state;
  const GiveWay give_way = give_way_at(seams_.clock, pace);
  kj::Promise<Result<Digest>> digesting = digest_of_whole_file(offered, give_way);
  CO_ASSIGN_OR_RETURN(const SavedImage saved,
                      co_await directory_->adopt(position, state, offered.path(), pace));
  const Result<Digest> file = co_await kj::mv(digesting);
  co_await count_new(position, saved, file.value_or(Digest()), log_start());
  co_return ok();
}

Task<void> CopyImages::count_new(LogPosition position, SavedImage saved, Digest file,
                                 TxId log_start) {
  count({position, saved.bytes, saved.state, saved.raw_bytes});
  last_come_ = {position.txid, file};
  ++counts_.images_stored;
  auto kept = co_await keep_newest(kImagesKept, log_start);
  if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("removing old images").text());
}

// The log grows meanwhile. When the disk fills up the image is given up, so that appends go on.
Task<Result<ImagePiece>> CopyImages::next_piece(Arrival& arrival) {
  if (arrival.bytes_since_look >= kRoomStepBytes) {
    CO_TRY(co_await make_room(arrival.bytes_left, arrival.log_start()));
    arrival.bytes_since_look = 0;
  }
  CO_ASSIGN_OR_RETURN(const ImagePiece piece, co_await arrival.pieces());
  arrival.bytes_left -= std::min<std::uint64_t>(arrival.bytes_left, piece.bytes.size());
  arrival.file.add(piece.bytes);
  arrival.bytes_since_look += piece.bytes.size();
  incoming_.bytes_come = incoming_.bytes - arrival.bytes_left;
  co_return piece;
}

// The older ones go first, the last one never. Then the reserve goes (protocol R97).
Task<Result<void>> CopyImages::make_room(std::uint64_t bytes, TxId log_start) {
  // `bytes` is what a peer says: a sum could overflow.
  const auto fits = [&](std::uint64_t free) {
    return free >= left_free_bytes_ && free - left_free_bytes_ >= bytes;
  };
  CO_ASSIGN_OR_RETURN(std::uint64_t free, co_await folder_->free_bytes());
  if (fits(free)) co_return ok();
  CO_TRY(co_await keep_newest(1, log_start));
  CO_ASSIGN_OR_RETURN(free, co_await folder_->free_bytes());
  if (!fits(free) && lend_reserve_) {
    co_await lend_reserve_();
    CO_ASSIGN_OR_RETURN(free, co_await folder_->free_bytes());
  }
  if (fits(free)) co_return ok();
  co_return fail(
      ErrorCode::kNoSpace,
      fmt::format("{} has {} bytes free; an image needs {} bytes more and leaves {} free: make "
                  "room, else the log below it is kept",
                  path_, free, bytes, left_free_bytes_));
}

Task<Result<void>> CopyImages::keep_only_newest(TxId log_start) {
  if (turns_.taken()) co_return ok();  // an image comes, and a purge does not wait for it
  const Turns::Turn turn = turns_.take_now();
  co_return co_await keep_newest(1, log_start);
}

// Protocol R40: nothing is removed unless an image at or above the log's beginning is left. Nor
// while there is one that could not be read: it may be among the newest.
Task<Result<void>> CopyImages::keep_newest(std::size_t count, TxId log_start) {
  if (images_.size() <= count || newest() < log_start) co_return ok();
  if (directory_->images().size() != images_.size()) co_return ok();
  images_.resize(count);
  auto left = co_await directory_->retain(count);
  if (!left) co_return fail(left.error());
  co_return ok();
}

Task<Result<kj::Own<File>>> CopyImages::do_open_file(TxId txid) {
  const bool here = std::ranges::any_of(
      images_, [txid](const wire::HeldImage& image) { return image.position.txid == txid; });
  if (!here)
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("there is no image of txid {} in {}", txid.value, path_));
  co_return co_await directory_->open_file(txid);
}

Task<void> CopyImages::scrub(Pace pace) {
  if (directory_.get() == nullptr) co_return;
  const std::vector<ImageInfo> images = directory_->images();
  for (const ImageInfo& image : images) {
    const std::uint64_t stored_before = counts_.images_stored;
    Result<void> verified = co_await directory_->verify(image.txid, pace);
    // A disk that cannot read a sector says so each time.
    if (!verified && verified.error().code() == ErrorCode::kIo)
      verified = co_await directory_->verify(image.txid, pace);
    const Turns::Turn turn = co_await turns_.take();
    const bool here = std::ranges::any_of(
        directory_->images(), [&](const ImageInfo& other) { return other.txid == image.txid; });
    if (!here) continue;  // removed meanwhile
    // Another scrub may have had it replaced by a good one.
    if (!verified && counts_.images_stored != stored_before)
      verified = co_await directory_->verify(image.txid, nullptr);
    if (!verified && verified.error().code() == ErrorCode::kIo) {
      // The file keeps its name: the disk may read it again, and nothing else may cover the log.
      leave_out(image.txid, verified.error());
      continue;
    }
    if (!verified && (verified.error().code() == ErrorCode::kDamaged ||
                      verified.error().code() == ErrorCode::kNotFound)) {
      co_await set_aside(image.txid, verified.error());
      continue;
    }
    // Other errors say nothing about the image: too many files are open, or a newer version wrote
    // it.
    if (!verified) continue;
    const Result<ImagePoint> point = co_await directory_->peek(image.txid);
    if (point) count({point->position, image.bytes, point->state, point->raw_bytes});
  }
}

Task<void> CopyImages::dispute(TxId txid) {
  const Turns::Turn turn = co_await turns_.take();
  const bool here = std::ranges::any_of(
      images_, [txid](const wire::HeldImage& i) { return i.position.txid == txid; });
  if (!here) co_return;
  co_await set_aside(txid, Error(ErrorCode::kDamaged,
                                 fmt::format("the image of txid {} in {} is not of the state that "
                                             "the replicas have there",
                                             txid.value, path_)));
}

void CopyImages::count(wire::HeldImage image) {
  forget(image.position.txid);
  images_.push_back(image);
  std::ranges::sort(images_, std::ranges::greater(),
                    [](const wire::HeldImage& i) { return i.position.txid; });
}

void CopyImages::leave_out(TxId txid, const Error& why) {
  ++counts_.images_damaged;
  forget(txid);
  seams_.log(
      LogLevel::kError,
      fmt::format("{}; it does not count any more, and another member's is fetched", why.text()));
}

Task<void> CopyImages::set_aside(TxId txid, Error damage) {
  leave_out(txid, damage);
  auto moved = co_await directory_->set_aside(txid);
  if (!moved) seams_.log(LogLevel::kWarning, moved.error().text());
}

void CopyImages::forget(TxId txid) {
  std::erase_if(images_, [txid](const wire::HeldImage& i) { return i.position.txid == txid; });
}

}  // namespace varve
