#include "journal/stored/stored_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "fsimage/image_names.h"

namespace varve {
namespace {

constexpr std::uint64_t kStoredPieceBytes = std::uint64_t{1} << 20;

Task<Result<ImagePiece>> next_file_piece(Clock& clock, File& file, std::uint64_t& offset,
                                         const Pace& pace) {
  const std::chrono::nanoseconds rest = pace ? pace() : std::chrono::nanoseconds(0);
  if (rest.count() > 0) co_await clock.after(rest);
  const auto buffer = std::make_shared<AlignedBuffer>(kStoredPieceBytes);
  CO_ASSIGN_OR_RETURN(const std::size_t size,
                      co_await file.read(offset, buffer->span(0, kStoredPieceBytes)));
  offset += size;
  co_return ImagePiece{buffer->span(0, size), buffer};
}

Task<Result<ImagePiece>> next_stored_piece(PartsReader& reader) {
  const std::uint64_t size = std::min(reader.bytes_left(), kStoredPieceBytes);
  if (size == 0) co_return ImagePiece();
  const auto buffer = std::make_shared<AlignedBuffer>(size);
  CO_TRY(co_await reader.read(buffer->span(0, size)));
  co_return ImagePiece{buffer->span(0, size), buffer};
}

}  // namespace

void StoredImages::note_damage(TxId txid, const Error& error) {
  counted_.erase(txid);
  if (error.code() != ErrorCode::kDamaged || !damaged_.insert(txid).second) return;
  objects_.seams().log(LogLevel::kError, fmt::format("the image of txid {} is passed over: {}",
                                                     txid.value, error.text()));
}

Task<Result<std::vector<StoredImage>>> StoredImages::list() {
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await objects_.list(kStoredImagesFolder));
  std::map<TxId, ObjectHead> heads;
  std::vector<StoredImage> images;
  for (const std::string& name : names) {
    const std::optional<TxId> txid = parse_image_name(name);
    if (!txid || damaged_.contains(*txid)) continue;
    Result<ObjectHead> head;
    if (heads_.contains(*txid))
      head = heads_.at(*txid);
    else
      head = co_await objects_.get_head(image_object(*txid));
    if (head && head->last.position.txid != *txid)
      head = fail(ErrorCode::kDamaged, objects_.where(image_object(*txid)) + " has another txid");
    if (!head && !is_lost_object(head.error())) co_return fail(head.error());
    if (!head) {
      note_damage(*txid, head.error());
      continue;
    }
    images.push_back({head->last.position, head->bytes});
    heads.emplace(*txid, std::move(*head));
  }
  heads_ = std::move(heads);
  std::ranges::reverse(images);
  co_return images;
}

std::uint64_t StoredImages::bytes_needed() const {
  std::uint64_t bytes = heads_.empty() ? 0 : heads_.rbegin()->second.bytes;
  for (const auto& [txid, head] : heads_) bytes += head.bytes;
  return bytes;
}

Task<Result<void>> StoredImages::put(ImageDirectory& from, TxId txid, Pace pace) {
  // The file may have been corrupted since it was saved, and the log below the image will be
  // purged.
  CO_TRY(co_await from.verify(txid, pace));
  if (to_replace_ == txid) {
    CO_TRY(co_await objects_.remove(StoreNames(1, image_object(txid))));
    CO_TRY(co_await objects_.remove_parts(kStoredImagesFolder, txid, txid.previous()));
    damaged_.erase(std::exchange(to_replace_, TxId()));
  }
  CO_ASSIGN_OR_RETURN(const ImagePoint point, co_await from.peek(txid));
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await from.open_file(txid));
  CO_ASSIGN_OR_RETURN(const std::uint64_t bytes, co_await file->size());
  std::uint64_t offset = round_down(bytes - 1, kPageBytes);
  const ImagePieces pieces = [&] {
    return next_file_piece(objects_.seams().clock, *file, offset, pace);
  };
  CO_ASSIGN_OR_RETURN(const ImagePiece trailer, co_await pieces());  // has the digest of the whole
  offset = 0;
  const Digest file_digest = digest_of(trailer.bytes);
  if (upload_ && upload_->file != file_digest) co_await end_upload();
  if (!upload_) {
    const Uuid random = objects_.seams().random.uuid();
    const Digest id = digest_of(as_bytes(to_hex(random)));
    upload_ = Upload{.file = file_digest, .id = id};
  }
  // A corrupt segment changes the names of all later parts.
  upload_->parts = objects_.parts_name(kStoredImagesFolder, txid, upload_->id);
  const StoredImage image{point.position, bytes};
  const Result<void> stored = co_await put(image, upload_->id, pieces);
  if (stored || stored.error().code() != ErrorCode::kIo) co_await end_upload();
  co_return stored;
}

// Removes the parts, unless a head may name them. A removal may arrive late, so their names are
// never used again. Parts that stay are removed with the images of their txid (S16).
Task<void> StoredImages::end_upload() {
  CHECK(upload_.has_value());
  const Upload upload = *std::exchange(upload_, std::nullopt);
  if (upload.may_have_head) co_return;
  const Result<void> removed = co_await objects_.remove_parts_named(upload.parts);
  if (!removed)
    objects_.seams().log(LogLevel::kWarning,
                         removed.error().within("removing the parts of a failed image").text());
}

Task<Result<void>> StoredImages::create_head(TxId txid, ObjectHead head) {
  const bool is_first_head = upload_ && !std::exchange(upload_->may_have_head, true);
  Result<ObjectHead> created = co_await objects_.put_head(image_object(txid), head);
  // The refusal may be that of the read after the create, so the store is asked.
  if (!created && created.error().code() == ErrorCode::kNoSpace && is_first_head) {
    CO_ASSIGN_OR_RETURN(const auto found, co_await objects_.get(image_object(txid)));
    if (!found) upload_->may_have_head = false;
  }
  // Another process was quicker.
  if (created && created->parts != head.parts && is_first_head) upload_->may_have_head = false;
  CO_ASSIGN_OR_RETURN(heads_[txid], std::move(created));
  co_return ok();
}

Task<Result<void>> StoredImages::put(StoredImage image, Digest id, ImagePieces pieces) {
  const TxId txid = image.position.txid;
  const std::uint64_t budget = objects_.store().traits().budget_bytes;
  if (budget != 0 && !objects_.has_archive()) {
    CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> others, co_await list());
    std::uint64_t bytes = image.bytes;
    for (const StoredImage& other : others) bytes += other.position.txid == txid ? 0 : other.bytes;
    if (bytes > budget / 4 * 3)
      co_return fail(ErrorCode::kNoSpace,
                     fmt::format("storing {}: the images would take {} bytes, and this store has "
                                 "{} for them; move the journal to an address with archive=",
                                 objects_.where(image_object(txid)), bytes, budget / 4 * 3));
  }
  if (check_room_) CO_TRY(co_await check_room_(image.bytes));
  CO_ASSIGN_OR_RETURN(ObjectHead head, co_await objects_.put_parts(kStoredImagesFolder, txid, id,
                                                                   std::move(pieces)));
  if (head.bytes != image.bytes)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("storing {}: expected {} bytes, got {}",
                               objects_.where(image_object(txid)), image.bytes, head.bytes));
  head.last.position = image.position;
  CO_TRY(co_await create_head(txid, std::move(head)));
  counted_.insert(txid);
  co_return ok();
}

Task<Result<ImagePieces>> StoredImages::pieces(TxId txid) {
  CO_ASSIGN_OR_RETURN(ObjectHead head, co_await objects_.get_head(image_object(txid)));
  const auto reader = std::make_shared<PartsReader>(objects_, std::move(head));
  co_return ImagePieces([reader] { return next_stored_piece(*reader); });
}

Task<Result<SavedImage>> StoredImages::fetch(TxId txid, ImageDirectory& into, Pace pace) {
  CO_ASSIGN_OR_RETURN(const ObjectHead head, co_await objects_.get_head(image_object(txid)));
  PartsReader reader(objects_, head);
  const ImagePieces pieces = [&reader] { return next_stored_piece(reader); };
  Result<SavedImage> saved = co_await into.receive(head.last.position, pieces, std::move(pace));
  if (saved)
    counted_.insert(txid);
  else
    counted_.erase(txid);
  co_return saved;
}

Task<Result<std::vector<TxId>>> StoredImages::counted(std::size_t wanted) {
  CO_TRY(co_await list());
  const std::map<TxId, ObjectHead> heads = heads_;
  std::vector<TxId> good;
  for (auto image = heads.rbegin(); image != heads.rend() && good.size() < wanted; ++image) {
    CO_ASSIGN_OR_RETURN(const bool whole, co_await counts(image->first));
    if (whole) good.push_back(image->first);
  }
  co_return good;
}

Task<Result<bool>> StoredImages::counts(TxId txid) {
  if (!heads_.contains(txid)) co_return false;
  if (counted_.contains(txid)) co_return true;
  // An image counts only when this process has read all its bytes back (S14).
  const Result<void> whole = co_await objects_.verify(heads_.at(txid));
  if (!whole && !is_lost_object(whole.error())) co_return fail(whole.error());
  if (whole)
    counted_.insert(txid);
  else
    note_damage(txid, whole.error());
  co_return whole.has_value();
}

Task<Result<bool>> StoredImages::probe(TxId least, std::uint64_t read_bytes_max) {
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> images, co_await list());
  const TxId newest = images.empty() ? TxId() : images.front().position.txid;
  if (newest < least) co_return fail(no_image_for(least));
  const Result<ObjectHead> head = co_await objects_.get_head(image_object(newest));
  if (head && head->bytes > read_bytes_max) co_return false;
  Result<void> whole = head ? ok() : fail(head.error());
  if (head) whole = co_await objects_.verify(*head);
  if (whole) co_return true;
  if (is_lost_object(whole.error())) {
    note_damage(newest, whole.error().with_code(ErrorCode::kDamaged));
    to_replace_ = newest;
  }
  co_return fail(whole.error());
}

Task<Result<void>> StoredImages::retain(std::size_t keep) {
  CHECK(keep >= 1);
  CO_ASSIGN_OR_RETURN(const std::vector<TxId> kept, co_await counted(keep));
  // An image is removed only when `keep` newer ones count (S15).
  if (kept.size() < keep) co_return ok();
  co_return co_await remove_below(kept.back());
}

Task<Result<void>> StoredImages::remove_below(TxId oldest) {
  StoreNames names;
  for (const auto& [txid, head] : heads_)
    if (txid < oldest) names.push_back(image_object(txid));
  for (const TxId txid : damaged_)
    if (txid < oldest) names.push_back(image_object(txid));
  CO_TRY(co_await objects_.remove(std::move(names)));
  heads_.erase(heads_.begin(), heads_.lower_bound(oldest));
  counted_.erase(counted_.begin(), counted_.lower_bound(oldest));
  damaged_.erase(damaged_.begin(), damaged_.lower_bound(oldest));
  co_return co_await objects_.remove_parts(kStoredImagesFolder, oldest.previous());
}

}  // namespace varve
