#include "journal/backup/restore/found_image.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/digest.h"
#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"

namespace varve {
namespace {

constexpr std::uint64_t kImageCopyBytes = 1u << 20;

kj::Promise<Result<kj::Own<File>>> open_found(Disk& disk, const FoundImage& image) {
  if (image.remote != nullptr) return image.remote->open(image.file.name, {});
  return open_to_read(disk, image.file);
}

Task<Result<ImagePoint>> verified_point(kj::Own<File> file, WorkContext& context) {
  CO_ASSIGN_OR_RETURN(auto image, co_await ImageReader::open(kj::mv(file)));
  CO_TRY(co_await context.check_image(*image));
  co_return image->point();
}

ImageHeader header_at(ImageHeader header, const ImagePoint& point) {
  header.namespace_id = point.namespace_id;
  header.lineage = point.lineage;
  header.epoch = point.position.epoch.value;
  header.log_digest = point.position.digest;
  header.configuration_bytes = static_cast<std::uint32_t>(point.configuration.size());
  header.configuration = {};
  std::ranges::copy(as_bytes(point.configuration), header.configuration.begin());
  header.self = header.compute_self();
  return header;
}

ImageTrailer trailer_for(const ImageReader& image, const ImageHeader& header) {
  ImageTrailer trailer = image.trailer();
  DigestStream whole;
  whole.add(bytes_of(header.self));
  for (const ChunkEntry& chunk : image.toc().chunks) whole.add(bytes_of(chunk.header));
  whole.add(bytes_of(trailer.toc));
  trailer.namespace_id = header.namespace_id;
  trailer.whole = whole.finish();
  trailer.self = trailer.compute_self();
  return trailer;
}

}  // namespace

Task<Result<FoundImage>> examine_image(WorkContext& context, FilePath path, LineageId id,
                                       Directory* remote) {
  FoundImage found;
  found.file = path;
  found.remote = remote;
  CO_ASSIGN_OR_RETURN(auto file, co_await open_found(context.seams().disk, found));
  const Result<std::uint64_t> bytes = co_await file->size();
  found.bytes = bytes.value_or(0);
  const auto point = co_await verified_point(kj::mv(file), context);
  if (!point && !blames_the_file(point.error())) co_return fail(point.error());
  if (!point) {
    found.defect = point.error().text();
  } else if (lineage_of(*point) != id) {
    found.other_namespace = point->namespace_id != id.namespace_id;
    found.defect = fmt::format("{} belongs to another journal: namespace {}, lineage {}",
                               path.text(), to_hex(point->namespace_id), point->lineage);
  } else {
    found.point = *point;
    if (path.name != image_name(point->position.txid))
      found.defect =
          fmt::format("{} is the image of txid {}", path.text(), point->position.txid.value);
  }
  co_return found;
}

Task<Result<void>> copy_image(Disk& disk, const FoundImage& from, ImagePoint point, File& to) {
  CO_ASSIGN_OR_RETURN(auto opened, co_await open_found(disk, from));
  File& file = *opened;
  CO_ASSIGN_OR_RETURN(auto image, co_await ImageReader::open(kj::mv(opened)));
  const ImageHeader header = header_at(image->header(), point);
  const ImageTrailer trailer = trailer_for(*image, header);
  const std::uint64_t end = image->file_bytes() - sizeof(trailer);
  CO_TRY(co_await to.write(0, std::vector<Bytes>(1, bytes_of(header))));
  std::vector<std::byte> block;
  for (std::uint64_t offset = kChunksOffset; offset < end; offset += block.size()) {
    block.resize(std::min(kImageCopyBytes, end - offset));
    CO_TRY(co_await file.read(offset, block));
    CO_TRY(co_await to.write(offset, std::vector<Bytes>(1, Bytes(block))));
  }
  CO_TRY(co_await to.write(end, std::vector<Bytes>(1, bytes_of(trailer))));
  co_return co_await to.sync();
}

}  // namespace varve
