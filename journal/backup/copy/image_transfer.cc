#include "journal/backup/copy/image_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/file_pieces.h"
#include "fsimage/image_directory.h"

namespace varve {
namespace {

// A file with the image's name may be corrupt, or of another history. It is then set aside.
Task<Result<void>> put_into_folder(Seams seams, const SourceImage& image, std::string folder) {
  const LogPosition position = image.position();
  const Uuid namespace_id = image.reader->point().namespace_id;
  CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.create_directory(folder));
  CO_ASSIGN_OR_RETURN(auto images,
                      co_await ImageDirectory::open(seams, kj::mv(directory), namespace_id));
  if (std::ranges::count(images->images(), position.txid, &ImageInfo::txid) > 0) {
    const Result<void> whole = co_await images->verify(position.txid, nullptr);
    const Result<ImagePoint> held = co_await images->peek(position.txid);
    if (whole && held && held->position == position) co_return ok();
    CO_TRY(co_await images->set_aside(position.txid));
  }
  CO_TRY(co_await images->receive(position, image.pieces(), nullptr));
  co_return ok();
}

}  // namespace

ImagePieces SourceImage::pieces() const {
  return pieces_of_file(*file, reader->file_bytes());
}

Task<Result<std::optional<SourceImage>>> image_to_bring(const CopiedHistory& history) {
  if (!history.image) co_return std::optional<SourceImage>();
  Result<SourceImage> image = co_await history.image();
  if (image) co_return std::optional<SourceImage>(kj::mv(*image));
  const TxId start = history.start.position.txid;
  if (start == TxId() && image.error().code() == ErrorCode::kNotFound &&
      image.error().cause() != ErrorCause::kPurged)
    co_return std::optional<SourceImage>();
  if (start == TxId()) co_return fail(image.error().within("reading the newest image"));
  co_return fail(image.error().within(fmt::format(
      "the log begins after txid {}, so its new location needs an image from there or later",
      start.value)));
}

Task<Result<void>> bring_image(Seams seams, const CopiedHistory& history, std::string folder) {
  CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> found, co_await image_to_bring(history));
  if (!found) co_return ok();
  const Result<void> put = co_await put_into_folder(seams, *found, folder);
  if (put) co_return ok();
  co_return fail(put.error().within(fmt::format(
      "a start needs the image in {}; make that folder usable, or move the journal to a directory "
      "with another parent",
      folder)));
}

CopiedHistory history_of(const JournalSource& source) {
  CopiedHistory history;
  history.namespace_id = source.namespace_id();
  history.lineage = source.lineage();
  history.start = source.start();
  return history;
}

}  // namespace varve
