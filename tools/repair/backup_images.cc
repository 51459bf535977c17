#include "tools/repair/backup_images.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"
#include "tools/repair/small_files.h"

namespace varve {
namespace {

constexpr std::size_t kImagePieceBytes = 128u << 10;

Task<Result<ImagePiece>> read_image_piece(File& file, std::uint64_t& offset) {
  const auto buffer = std::make_shared<AlignedBuffer>(kImagePieceBytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got,
                      co_await file.read(offset, buffer->span(0, kImagePieceBytes)));
  offset += got;
  co_return ImagePiece{buffer->span(0, round_down(got, kSectorBytes)), buffer};
}

Task<Result<SavedImage>> fetch_from_folder(Seams seams, std::string folder, JournalIdentity journal,
                                           TxId txid, const ImageIntake& backup) {
  const FilePath path{folder, image_name(txid)};
  CO_ASSIGN_OR_RETURN(auto file, co_await open_to_read(seams.disk, path));
  CO_ASSIGN_OR_RETURN(const ImageHeader header, co_await read_image_header(*file));
  if (lineage_of(header) != lineage_of(journal))
    co_return fail(ErrorCode::kForeign, "it belongs to another journal");
  const LogPosition position{txid, Epoch{header.epoch}, header.log_digest};
  CO_TRY(co_await backup.check(position));
  std::uint64_t offset = 0;
  const ImagePieces pieces = [&]() -> kj::Promise<Result<ImagePiece>> {
    return read_image_piece(*file, offset);
  };
  co_return co_await backup.directory.receive(position, pieces, nullptr);
}

// A rotten image must not pass for the one that the backup needs.
Task<Result<void>> verify_newest(JournalConsole& console, ImageDirectory& images) {
  while (!images.images().empty()) {
    const TxId newest = images.images().front().txid;
    console.progress(fmt::format("verifying the backup's image of txid {}", newest.value));
    const Result<void> verified = co_await images.verify(newest, nullptr);
    if (verified || verified.error().code() != ErrorCode::kDamaged) co_return verified;
    console.note(verified.error().within("setting an image of the backup aside").text());
    CO_TRY(co_await images.set_aside(newest));
  }
  co_return ok();
}

}  // namespace

Task<Result<void>> back_up_image(JournalConsole& console, JournalUrl url, std::string folder,
                                 JournalIdentity journal, const ImageIntake& backup) {
  const Seams seams = console.seams();
  std::vector<OfferedImage> offers;
  if (folder.empty() || kind_of(url).traits().has_files)
    offers = co_await kind_of(url).offer_images(seams, url, journal);
  if (!folder.empty()) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(seams.disk, folder));
    for (const std::string& name : names)
      if (const auto txid = parse_image_name(name))
        offers.push_back(
            {*txid, folder, std::bind_front(fetch_from_folder, seams, folder, journal, *txid)});
  }
  std::ranges::stable_sort(offers, std::ranges::greater(), &OfferedImage::txid);
  CO_TRY(co_await verify_newest(console, backup.directory));
  for (const auto& offer : offers) {
    const std::vector<ImageInfo>& held = backup.directory.images();
    if (!held.empty() && held.front().txid >= offer.txid) break;
    const std::string what =
        fmt::format("the image of txid {} from {}", offer.txid.value, offer.holder);
    console.progress("copying " + what);
    const auto saved = co_await offer.copy(backup);
    if (saved)
      console.step("copied " + what);
    else if (blames_the_file(saved.error()) || saved.error().code() == ErrorCode::kClosed)
      console.note(saved.error().within("passed over " + what).text());
    else
      co_return fail(saved.error().within("copying " + what));
  }
  co_return ok();
}

}  // namespace varve
