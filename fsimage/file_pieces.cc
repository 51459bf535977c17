#include "fsimage/file_pieces.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/result.h"

namespace varve {
namespace {

constexpr std::uint64_t kFilePieceBytes = 128U << 10;

Task<Result<ImagePiece>> read_file_piece(File& file, std::uint64_t offset, std::size_t bytes) {
  if (bytes == 0) co_return ImagePiece();
  const auto buffer = std::make_shared<AlignedBuffer>(bytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got, co_await file.read(offset, buffer->span(0, bytes)));
  if (got < bytes)
    co_return fail(ErrorCode::kNotFound, file.path() + " was removed while it was read");
  co_return ImagePiece{buffer->span(0, bytes), buffer};
}

}  // namespace

ImagePieces pieces_of_file(File& file, std::uint64_t bytes) {
  const auto offset = std::make_shared<std::uint64_t>(0);
  return [&file, bytes, offset]() -> kj::Promise<Result<ImagePiece>> {
    const std::uint64_t size = std::min(kFilePieceBytes, bytes - *offset);
    return read_file_piece(file, std::exchange(*offset, *offset + size), size);
  };
}

}  // namespace varve
