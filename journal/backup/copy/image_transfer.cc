#include "journal/backup/copy/image_transfer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_directory.h"

namespace varve {
namespace {

constexpr std::uint64_t kSourcePieceBytes = 128u << 10;

Task<Result<ImagePiece>> read_source_piece(File& file, std::uint64_t offset, std::size_t bytes) {
  if (bytes == 0) co_return ImagePiece();
  const auto buffer = std::make_shared<AlignedBuffer>(bytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got, co_await file.read(offset, buffer->span(0, bytes)));
  if (got < bytes)
    co_return fail(ErrorCode::kNotFound, file.path() + " was removed while it was read");
  co_return ImagePiece{buffer->span(0, bytes), buffer};
}

}  // namespace

ImagePieces SourceImage::pieces() const {
  const auto offset = std::make_shared<std::uint64_t>(0);
  return [from = file, end = reader->file_bytes(), offset]() -> kj::Promise<Result<ImagePiece>> {
    const std::uint64_t bytes = std::min(kSourcePieceBytes, end - *offset);
    return read_source_piece(*from, std::exchange(*offset, *offset + bytes), bytes);
  };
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
      "the log begins behind txid {}, so its new home needs an image from there or later",
      start.value)));
}

Task<Result<void>> bring_image(Seams seams, const CopiedHistory& history, std::string folder) {
  CO_ASSIGN_OR_RETURN(const std::optional<SourceImage> found, co_await image_to_bring(history));
  if (!found) co_return ok();
  CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.create_directory(folder));
  CO_ASSIGN_OR_RETURN(
      auto images, co_await ImageDirectory::open(seams, kj::mv(directory), history.namespace_id));
  if (std::ranges::count(images->images(), found->position().txid, &ImageInfo::txid) == 0)
    CO_TRY(co_await images->receive(found->position(), found->pieces(), nullptr));
  co_return ok();
}

CopiedHistory history_of(const JournalSource& source) {
  CopiedHistory history;
  history.namespace_id = source.namespace_id();
  history.lineage = source.lineage();
  history.start = source.start();
  return history;
}

}  // namespace varve
