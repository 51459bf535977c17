#include "fsimage/image_publisher.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_reader.h"
#include "fsimage/image_saver.h"
#include "fsimage/image_verifier.h"
#include "fsimage/image_writer.h"

namespace varve {
namespace {

Result<void> check_digest(const LoadedImage& found, const SavedImage& written) {
  if (found.digest == written.digest) return ok();
  return fail(ErrorCode::kDamaged,
              fmt::format("reading it back: its checksum is {}, expected {} as written; check the "
                          "disk",
                          to_hex(found.digest), to_hex(written.digest)));
}

Result<void> check_point(const ImagePoint& found, const ReceivedImage& expected) {
  if (!expected.namespace_id.is_nil() && found.namespace_id != expected.namespace_id)
    return fail(ErrorCode::kForeign,
                fmt::format("what came is of namespace {}, expected {}", to_hex(found.namespace_id),
                            to_hex(expected.namespace_id)));
  if (expected.state != Digest{} && found.state != expected.state)
    return fail(ErrorCode::kDamaged, "what came is an image of another state");
  if (found.position == expected.position) return ok();
  return fail(ErrorCode::kDamaged,
              fmt::format("what came is an image of txid {}, {}; expected txid {}, {}",
                          found.position.txid.value, to_hex(found.position.digest),
                          expected.position.txid.value, to_hex(expected.position.digest)));
}

}  // namespace

GiveWay give_way_at(Clock& clock, Pace pace) {
  if (!pace) return {};
  return [&clock, pace = std::move(pace)]() -> kj::Promise<void> {
    const std::chrono::nanoseconds delay = pace();
    return delay > std::chrono::nanoseconds::zero() ? clock.after(delay)
                                                    : kj::Promise<void>(kj::READY_NOW);
  };
}

ImagePublisher::ImagePublisher(Seams seams, Directory& directory)
    : seams_(seams), directory_(directory) {}

Task<Result<SavedImage>> ImagePublisher::publish(ImagePoint point, SectionPlan& plan,
                                                 SaveOptions options, bool replaces) {
  const TxId txid = point.position.txid;
  const std::string tmp = image_tmp_name(txid);
  const GiveWay give_way = give_way_at(seams_.clock, options.pace);
  Result<SavedImage> saved = co_await write(tmp, point, plan, std::move(options));
  Result<void> written;
  if (saved) {
    const Result<LoadedImage> found = co_await read_back(tmp, give_way, &plan);
    written = found ? check_digest(*found, *saved) : Result<void>(fail(found.error()));
  } else {
    written = fail(saved.error());
  }
  CO_TRY(co_await finish(txid, std::move(written), replaces));
  co_return saved;
}

Task<Result<SavedImage>> ImagePublisher::receive(ReceivedImage image, ImagePieces pieces, Pace pace,
                                                 bool replaces) {
  const std::string tmp = image_tmp_name(image.position.txid);
  const GiveWay give_way = give_way_at(seams_.clock, std::move(pace));
  const Result<void> written = co_await write_pieces(tmp, std::move(pieces), give_way);
  co_return co_await publish_copy(image, written, give_way, replaces);
}

Task<Result<SavedImage>> ImagePublisher::adopt(ReceivedImage image, std::string path, Pace pace,
                                               bool replaces) {
  const std::string tmp = image_tmp_name(image.position.txid);
  const GiveWay give_way = give_way_at(seams_.clock, std::move(pace));
  const Result<void> linked = co_await directory_.link(path, tmp);
  Result<SavedImage> saved = co_await publish_copy(image, linked, give_way, replaces);
  co_await discard(tmp);  // a rename between two names of one file keeps both
  co_return saved;
}

Task<Result<SavedImage>> ImagePublisher::publish_copy(ReceivedImage image, Result<void> written,
                                                      GiveWay give_way, bool replaces) {
  const TxId txid = image.position.txid;
  const std::string tmp = image_tmp_name(txid);
  SavedImage saved{.txid = txid};
  if (written) {
    const Result<LoadedImage> found = co_await read_back(tmp, give_way);
    written = found ? check_point(found->point, image) : Result<void>(fail(found.error()));
    if (found) saved.bytes = found->bytes;
    if (found) saved.digest = found->digest;
    if (found) saved.state = found->point.state;
    if (found) saved.raw_bytes = found->point.raw_bytes;
  }
  CO_TRY(co_await finish(txid, std::move(written), replaces));
  co_return saved;
}

// Gives the file its name when it was written and found good, else removes it.
Task<Result<void>> ImagePublisher::finish(TxId txid, Result<void> written, bool replaces) {
  const std::string tmp = image_tmp_name(txid);
  Result<void> outcome = std::move(written);
  if (outcome) outcome = co_await directory_.rename(tmp, image_name(txid));
  if (!outcome) {
    co_await discard(tmp);
  } else {
    outcome = co_await publish_name(txid, replaces);
  }
  if (!outcome)
    co_return fail(outcome.error().within(
        fmt::format("saving image {}/{}", directory_.path(), image_name(txid))));
  co_return ok();
}

// Past the page cache: a log on the same disk then waits for one piece of the image at most, not
// for all that the kernel has gathered.
Task<Result<kj::Own<File>>> ImagePublisher::create(std::string name) {
  const OpenMode mode{.write = true, .direct = true};
  Result<kj::Own<File>> file = co_await directory_.create(name, mode);
  if (file || file.error().code() != ErrorCode::kExists) co_return file;
  CO_TRY(co_await directory_.remove(name));  // left by a save that was cancelled
  co_return co_await directory_.create(name, mode);
}

Task<Result<SavedImage>> ImagePublisher::write(std::string name, const ImagePoint& point,
                                               SectionPlan& plan, SaveOptions options) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await create(name));
  ImageWriter writer(*file, point, plan.sections(), options.chunk_bytes);
  CO_TRY(co_await writer.write_header());
  ImageSaver saver(seams_, plan, writer, std::move(options));
  CO_TRY(co_await saver.run());
  CO_ASSIGN_OR_RETURN(SavedImage saved, co_await writer.finish(saver.state().finish()));
  saved.sections = saver.state().sections();
  co_return saved;
}

Task<Result<void>> ImagePublisher::write_pieces(std::string name, ImagePieces pieces,
                                                GiveWay give_way) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await create(name));
  std::uint64_t offset = 0;
  for (bool is_at_end = false; !is_at_end;) {
    // Small pieces share a write. On a busy machine each write waits for two threads to wake.
    std::vector<Bytes> bytes;
    std::vector<ImagePiece> kept;
    std::size_t size = 0;
    while (size < kGiveWayBytes) {
      CO_ASSIGN_OR_RETURN(ImagePiece piece, co_await pieces());
      is_at_end = piece.bytes.empty();
      if (is_at_end) break;
      size += piece.bytes.size();
      bytes.push_back(piece.bytes);
      kept.push_back(std::move(piece));
    }
    if (size == 0) break;
    if (give_way) co_await give_way();
    CO_TRY(co_await file->write(offset, std::move(bytes)));
    offset += size;
  }
  co_return co_await file->sync();
}

// Opened afresh and past the page cache: what is verified is what stands on the disk, under the
// name that a later start finds.
Task<Result<LoadedImage>> ImagePublisher::read_back(std::string name, GiveWay give_way,
                                                    const SectionPlan* plan) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await directory_.open(name, OpenMode{.direct = true}));
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await ImageReader::open(kj::mv(file)));
  auto verifying = plan == nullptr
                       ? verify_copy(*image, seams_.workers, give_way)
                       : verify_image(*image, seams_.workers, give_way, plan->sections());
  CO_TRY(co_await kj::mv(verifying));
  co_return LoadedImage{
      .point = image->point(), .bytes = image->file_bytes(), .digest = image->trailer().whole};
}

Task<Result<void>> ImagePublisher::publish_name(TxId txid, bool replaces) {
  Result<void> synced = co_await directory_.sync();
  if (!synced && !replaces) co_await discard(image_name(txid));
  co_return synced;
}

Task<void> ImagePublisher::discard(std::string name) {
  Result<void> removed = co_await directory_.remove(name);
  if (!removed && removed.error().code() != ErrorCode::kNotFound && seams_.log)
    seams_.log(LogLevel::kWarning, removed.error().text());
}

}  // namespace varve
