#include "tools/view/image_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/deadline.h"
#include "base/path.h"
#include "base/result.h"
#include "fsimage/image_names.h"
#include "journal/kinds/journal_folders.h"
#include "journal/kinds/journal_kind.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

// The image is open by then, so a journal that does not answer must not hold the command up.
constexpr std::chrono::seconds kLogEndPatience{5};

Task<Result<TxId>> end_of_log_at(Seams seams, std::string place, Uuid namespace_id) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, co_await locate_place(seams.disk, place));
  if (kind_of(url).traits().has_files) {
    CO_ASSIGN_OR_RETURN(const JournalFolders folders, co_await find_folders(seams.disk, url, ""));
    url = folders.url();
  }
  UnheardWork unheard;
  CO_ASSIGN_OR_RETURN(const auto log, co_await kind_of(url).describe(seams, url, unheard));
  if (log->namespace_id() != namespace_id)
    co_return fail(ErrorCode::kForeign, place + " holds another journal");
  co_return log->highest_txid();
}

// `folder` has the image. If `place` names only images, their log is in the folder above.
Task<Result<TxId>> end_of_log(Seams seams, std::string place, std::string folder,
                              Uuid namespace_id) {
  const Result<TxId> end = co_await end_of_log_at(seams, place, namespace_id);
  if (end || is_address(place)) co_return end;
  const std::string above = normal_path(Path(folder) / "..").string();
  co_return co_await end_of_log_at(seams, above, namespace_id);
}

std::string distance_text(TxId image, const Result<TxId>& end) {
  if (!end) return "no log shows how far it is behind";
  if (*end <= image) return "the log has nothing later";
  return fmt::format("it is {} behind the log, which ends at txid {}",
                     count_text(end->value - image.value, "transaction"), end->value);
}

}  // namespace

Result<void> keep_wanted(FoundFiles& found, const ViewOptions& options) {
  if (!found.whole_directory) return ok();
  std::erase_if(found.names, [&](const std::string& name) {
    const auto txid = parse_image_name(name);
    return !txid || !options.wants(*txid);
  });
  if (!found.names.empty()) return ok();
  return fail(ErrorCode::kNotFound, fmt::format("{} holds no image with a txid from --from to --to",
                                                found.directory->path()));
}

Task<Result<kj::Own<ImageReader>>> open_image(Directory& directory, std::string name) {
  CO_ASSIGN_OR_RETURN(auto file, co_await directory.open(name, OpenMode{}));
  co_return co_await ImageReader::open(kj::mv(file));
}

Task<Result<kj::Own<ImageReader>>> open_newest_image(Viewer& viewer, std::string place) {
  CO_ASSIGN_OR_RETURN(FoundFiles found, co_await find_images(viewer.seams(), place));
  CO_TRY(keep_wanted(found, viewer.options()));
  viewer.progress(fmt::format("{}: opening {}", found.directory->path(), found.names.back()));
  auto image = co_await open_image(*found.directory, found.names.back());
  viewer.progress("");
  if (!image) co_return kj::mv(image);
  const ImagePoint point = (*image)->point();
  const Seams seams = viewer.seams();
  const Result<TxId> end = co_await within<TxId>(
      seams.clock, kLogEndPatience,
      end_of_log(seams, place, found.directory->path(), point.namespace_id), place);
  viewer.note(fmt::format("{} shows the image of txid {}; {}", place, point.position.txid.value,
                          distance_text(point.position.txid, end)));
  co_return kj::mv(image);
}

Task<Result<void>> SectionReader::read(const SectionEntry& section,
                                       std::function<void(Bytes)> use) {
  const std::size_t end = std::size_t{section.first_chunk} + section.chunks;
  for (std::size_t chunk = section.first_chunk; chunk < end && !viewer_.done(); ++chunk) {
    CO_TRY(co_await load(chunk));
    for (std::size_t i = 0; i < records_.count() && !viewer_.done(); ++i) use(records_.record(i));
  }
  co_return ok();
}

Task<Result<void>> SectionReader::load(std::size_t chunk) {
  if (loaded_ == chunk) co_return ok();
  loaded_.reset();
  const GiveWay at_full_speed;
  CO_ASSIGN_OR_RETURN(const std::size_t bytes,
                      co_await image_.read_chunk(chunk, stored_, at_full_speed));
  CO_TRY(decode(chunk, std::as_const(stored_).span(0, bytes)));
  loaded_ = chunk;
  progress_.reached(image_.toc().chunks[chunk].end_offset());
  co_return ok();
}

Result<void> SectionReader::decode(std::size_t index, Bytes stored) {
  ASSIGN_OR_RETURN(const Bytes raw, image_.decode(index, stored, decoder_));
  if (!records_.assign(raw, decoder_.header().records))
    return fail(image_.named(
        Error(ErrorCode::kDamaged,
              fmt::format("the chunk at offset {} is not a sequence of {} records",
                          image_.toc().chunks[index].offset, decoder_.header().records))));
  return ok();
}

}  // namespace varve
