#include "tools/view/image_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "fsimage/image_names.h"

namespace varve {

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
