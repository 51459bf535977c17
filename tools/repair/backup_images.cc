#include "tools/repair/backup_images.h"

#include <fmt/format.h>

#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"
#include "journal/admin/quorum_survey.h"
#include "journal/wire/image_client.h"
#include "tools/repair/small_files.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kImagePatience{10};
constexpr std::size_t kImagePieceBytes = 128u << 10;

// By txid, the newest first: the folder or the node that has the image.
using ImageOffers = std::multimap<TxId, std::string, std::greater<>>;
using ImageFetch = Task<Result<SavedImage>> (*)(Seams, std::string, JournalIdentity, TxId,
                                                const BackupImages&);

Task<Result<ImagePiece>> read_image_piece(File& file, std::uint64_t& offset) {
  const auto buffer = std::make_shared<AlignedBuffer>(kImagePieceBytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got,
                      co_await file.read(offset, buffer->span(0, kImagePieceBytes)));
  offset += got;
  co_return ImagePiece{buffer->span(0, round_down(got, kSectorBytes)), buffer};
}

Task<Result<SavedImage>> fetch_from_folder(Seams seams, std::string folder, JournalIdentity journal,
                                           TxId txid, const BackupImages& backup) {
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

Task<Result<SavedImage>> fetch_from_node(Seams seams, std::string node, JournalIdentity journal,
                                         TxId txid, const BackupImages& backup) {
  CO_ASSIGN_OR_RETURN(auto download,
                      co_await ImageDownload::open(seams, node, journal, txid, kImagePatience));
  const LogPosition position = download->image().position;
  CO_TRY(co_await backup.check(position));
  co_return co_await backup.directory.receive(position, download->pieces(), nullptr);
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

Task<Result<void>> take_newest(JournalConsole& console, const ImageOffers& offers, ImageFetch fetch,
                               JournalIdentity journal, const BackupImages& backup) {
  CO_TRY(co_await verify_newest(console, backup.directory));
  for (const auto& offer : offers) {
    const std::vector<ImageInfo>& held = backup.directory.images();
    if (!held.empty() && held.front().txid >= offer.first) break;
    const std::string what =
        fmt::format("the image of txid {} from {}", offer.first.value, offer.second);
    console.progress("copying " + what);
    const auto saved = co_await fetch(console.seams(), offer.second, journal, offer.first, backup);
    if (saved)
      console.step("copied " + what);
    else if (blames_the_file(saved.error()) || saved.error().code() == ErrorCode::kClosed)
      console.note(saved.error().within("passed over " + what).text());
    else
      co_return fail(saved.error().within("copying " + what));
  }
  co_return ok();
}

}  // namespace

Task<Result<void>> back_up_image_of_folder(JournalConsole& console, std::string folder,
                                           JournalIdentity journal, const BackupImages& backup) {
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(console.seams().disk, folder));
  ImageOffers offers;
  for (const std::string& name : names)
    if (const auto txid = parse_image_name(name)) offers.emplace(*txid, folder);
  co_return co_await take_newest(console, offers, fetch_from_folder, journal, backup);
}

Task<Result<void>> back_up_image_of_nodes(JournalConsole& console, JournalUrl url,
                                          JournalIdentity journal, const BackupImages& backup) {
  const QuorumFindings findings = co_await survey_quorum(console.seams(), url, kImagePatience);
  ImageOffers offers;
  for (const NodeFinding& node : findings.nodes) {
    if (!node.state) continue;
    const auto held =
        co_await ask_for_images(console.seams(), node.address, journal, TxId(), kImagePatience);
    if (!held) continue;
    for (const wire::HeldImage& image : *held) offers.emplace(image.position.txid, node.address);
  }
  co_return co_await take_newest(console, offers, fetch_from_node, journal, backup);
}

}  // namespace varve
