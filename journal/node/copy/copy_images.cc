#include "journal/node/copy/copy_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/path.h"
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

Task<Result<void>> CopyImages::open() {
  const Turns::Turn turn = co_await turns_.take();
  if (directory_.get() != nullptr) co_return ok();
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.create_directory(path_));
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> opened,
                      co_await ImageDirectory::open(seams_, kj::mv(folder), namespace_id_));
  opened->on_loss(std::bind_front(&CopyImages::note_loss, this));
  CO_TRY(co_await opened->refresh());
  directory_ = kj::mv(opened);
  co_await set_corrupt_aside();
  co_return ok();
}

Task<Result<void>> CopyImages::refresh() {
  if (directory_.get() == nullptr) co_return ok();
  CO_TRY(co_await directory_->refresh());
  if (turns_.taken()) co_return ok();  // an image comes, and no listing waits for it
  const Turns::Turn turn = turns_.take_now();
  co_await set_corrupt_aside();
  co_return ok();
}

std::vector<wire::HeldImage> CopyImages::all() const {
  std::vector<wire::HeldImage> held;
  if (directory_.get() == nullptr) return held;
  for (const ImageInfo& image : directory_->images())
    if (image.is_sound() || image.condition == ImageInfo::Condition::kWasSound)
      held.push_back({image.position, image.bytes, image.state, image.raw_bytes});
  return held;
}

TxId CopyImages::newest() const {
  const std::vector<wire::HeldImage> held = all();
  return held.empty() ? TxId{0} : held.front().position.txid;
}

bool CopyImages::counts(TxId txid) const {
  return std::ranges::any_of(
      all(), [txid](const wire::HeldImage& image) { return image.position.txid == txid; });
}

TxId CopyImages::purge_limit(TxId log_start) const {
  TxId oldest{0};
  for (const wire::HeldImage& image : all())
    if (image.position.txid >= log_start) oldest = image.position.txid;
  return oldest;
}

bool CopyImages::holds(const LogPosition& position) const {
  return std::ranges::any_of(all(), [&](const wire::HeldImage& image) {
    return image.position.txid == position.txid && image.position.digest == position.digest;
  });
}

Task<Result<void>> CopyImages::take_in(wire::HeldImage image, ImagePieces pieces, Pace pace,
                                       std::function<TxId()> log_start) {
  const Turns::Turn turn = co_await turns_.take();
  if (directory_.get() == nullptr)
    co_return fail(ErrorCode::kBusy, fmt::format("the folder {} is not open", path_));
  if (holds(image.position)) co_return ok();
  CO_TRY(co_await free_space(image.bytes, log_start()));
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
  const Result<SavedImage> saved =
      co_await directory_->receive(image.position, std::move(checked), std::move(counted));
  // The free bytes do not show a user's quota. So a write that is refused makes room for the next
  // attempt, in the order of free_space().
  if (!saved && saved.error().code() == ErrorCode::kNoSpace) {
    if (all().size() > 1)
      CO_TRY(co_await directory_->make_room(kAllRoom, log_start()));
    else if (lend_reserve_)
      co_await lend_reserve_();
  }
  CO_TRY(saved);
  co_await count_new(saved->txid, arrival.file.finish(), log_start());
  co_return ok();
}

std::string CopyImages::folder_of_replica() const {
  return (Path(path_).parent_path().parent_path() / kImagesOfService).string();
}

Task<Result<kj::Own<File>>> CopyImages::open_offered(std::uint32_t link) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder,
                      co_await seams_.disk.open_directory(folder_of_replica()));
  co_return co_await folder->open(image_link_name(link), OpenMode{.direct = true});
}

Task<Result<void>> CopyImages::adopt(LogPosition position, File& offered, Pace pace,
                                     std::function<TxId()> log_start) {
  const Turns::Turn turn = co_await turns_.take();
  Digest state;
  for (const wire::HeldImage& held : all())
    if (held.position.txid == position.txid) state = held.state;
  const GiveWay give_way = give_way_at(seams_.clock, pace);
  kj::Promise<Result<Digest>> digesting = digest_of_whole_file(offered, give_way);
  CO_ASSIGN_OR_RETURN(const SavedImage saved,
                      co_await directory_->adopt(position, state, offered.path(), pace));
  const Result<Digest> file = co_await kj::mv(digesting);
  co_await count_new(saved.txid, file.value_or(Digest()), log_start());
  co_return ok();
}

Task<void> CopyImages::count_new(TxId txid, Digest file, TxId log_start) {
  last_come_ = {txid, file};
  ++counts_.images_stored;
  auto kept = co_await directory_->retain(kImagesKept, log_start);
  if (!kept) seams_.log(LogLevel::kWarning, kept.error().within("removing old images").text());
}

// The log grows meanwhile. When the disk fills up the image is given up, so that appends go on.
Task<Result<ImagePiece>> CopyImages::next_piece(Arrival& arrival) {
  if (arrival.bytes_since_look >= kRoomStepBytes) {
    CO_TRY(co_await free_space(arrival.bytes_left, arrival.log_start()));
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
Task<Result<void>> CopyImages::free_space(std::uint64_t bytes, TxId log_start) {
  // `bytes` is what a peer says: a sum could overflow.
  const std::uint64_t needed = std::min(bytes, kAllRoom - left_free_bytes_) + left_free_bytes_;
  CO_ASSIGN_OR_RETURN(std::uint64_t free, co_await directory_->make_room(needed, log_start));
  if (free < needed && lend_reserve_) {
    co_await lend_reserve_();
    CO_ASSIGN_OR_RETURN(free, co_await directory_->free_bytes());
  }
  if (free >= needed) co_return ok();
  co_return fail(
      ErrorCode::kNoSpace,
      fmt::format("{} has {} bytes free; an image needs {} bytes more and leaves {} free: make "
                  "room, else the log below it is kept",
                  path_, free, bytes, left_free_bytes_));
}

Task<Result<void>> CopyImages::make_room(std::uint64_t bytes, TxId log_start) {
  CO_TRY(co_await open());
  const Turns::Turn turn = co_await turns_.take();
  co_return co_await free_space(bytes, log_start);
}

Task<Result<void>> CopyImages::keep_only_newest(TxId log_start) {
  // A purge does not wait for an image that comes.
  if (turns_.taken() || directory_.get() == nullptr) co_return ok();
  const Turns::Turn turn = turns_.take_now();
  CO_TRY(co_await directory_->make_room(kAllRoom, log_start));
  co_return ok();
}

Task<Result<kj::Own<File>>> CopyImages::open_file(TxId txid) {
  if (!counts(txid))
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("there is no image of txid {} in {}", txid.value, path_));
  co_return co_await directory_->open_file(txid);
}

Task<void> CopyImages::scrub(Pace pace) {
  if (directory_.get() == nullptr) co_return;
  const std::vector<ImageInfo> images = directory_->images();
  for (const ImageInfo& image : images) {
    Result<void> verified = co_await directory_->verify(image.txid, pace);
    if (verified) continue;
    // The image may have been replaced or removed meanwhile, or the disk may have failed only once.
    const Turns::Turn turn = co_await turns_.take();
    verified = co_await directory_->verify(image.txid, pace);
    if (!verified && (verified.error().code() == ErrorCode::kDamaged ||
                      verified.error().code() == ErrorCode::kIo))
      directory_->distrust(image.txid, verified.error());
    co_await set_corrupt_aside();
  }
  (void)co_await refresh();
}

Task<void> CopyImages::dispute(TxId txid) {
  const Turns::Turn turn = co_await turns_.take();
  if (!counts(txid)) co_return;
  directory_->distrust(
      txid,
      Error(ErrorCode::kDamaged, fmt::format("the image of txid {} in {} is not of the state that "
                                             "the replicas have there",
                                             txid.value, path_)));
  co_await set_corrupt_aside();
}

// An unreadable file keeps its name: the disk may read it again, and nothing else may cover the
// log.
void CopyImages::note_loss(TxId txid, const Error& why) {
  ++counts_.images_damaged;
  if (why.code() == ErrorCode::kDamaged) corrupt_.insert(txid);
  seams_.log(LogLevel::kError, why.text() + "; this image does not count any more");
}

Task<void> CopyImages::set_corrupt_aside() {
  const std::set<TxId> corrupt = std::exchange(corrupt_, {});
  for (const TxId txid : corrupt) {
    if (counts(txid)) continue;  // a good file has replaced it
    const Result<void> moved = co_await directory_->set_aside(txid);
    if (!moved) seams_.log(LogLevel::kWarning, moved.error().text());
  }
}

}  // namespace varve
