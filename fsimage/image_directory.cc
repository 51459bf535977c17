#include "fsimage/image_directory.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/digest.h"
#include "base/gradual_removal.h"
#include "base/result.h"
#include "fsimage/image_names.h"
#include "fsimage/image_publisher.h"
#include "fsimage/image_reader.h"
#include "fsimage/image_verifier.h"
#include "fsimage/section_loader.h"
#include "fsimage/section_plan.h"

namespace varve {
namespace {

// The one rule for what a folder no longer needs: see ImageDirectory::retain() and protocol R40.
bool is_surplus(TxId txid, const ImageDirectory& folder, const ImageDirectory* neighbour,
                std::size_t keep, TxId log_start) {
  std::set<TxId> successors;
  for (const ImageInfo& image : folder.images())
    if (image.is_sound() && image.txid > txid) successors.insert(image.txid);
  if (neighbour != nullptr)
    for (const ImageInfo& image : neighbour->images())
      if (image.is_sound() && image.txid >= txid) successors.insert(image.txid);
  return successors.size() >= keep && *successors.rbegin() >= log_start;
}

}  // namespace

Error no_image_for(TxId log_start) {
  return {ErrorCode::kNotFound,
          fmt::format("the log begins after txid {}, and no good image reaches there",
                      log_start.value)};
}

Task<Result<kj::Own<ImageDirectory>>> ImageDirectory::open(Seams seams,
                                                           kj::Own<Directory> directory,
                                                           Uuid namespace_id) {
  auto images = kj::heap<ImageDirectory>(seams, directory->path(), namespace_id);
  const Result<void> opened = co_await images->take_over(*directory);
  if (!opened) co_return fail(opened.error().within("opening images in " + directory->path()));
  co_return kj::mv(images);
}

// Nothing is changed before every image is found to be of this namespace. The directory is synced:
// what a process that died had renamed is seen here, but nobody may build on a name that a power
// loss can still undo. A takeover waits for all this, so the headers are read during the sync.
Task<Result<void>> ImageDirectory::take_over(Directory& folder) {
  is_owner_ = true;
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await folder.list());
  kj::Promise<Result<void>> syncing = folder.sync();
  for (const std::string& name : names) {
    const std::optional<TxId> txid = parse_image_name(name);
    if (!txid) continue;
    ImageInfo image{.txid = *txid};
    Result<kj::Own<File>> file = co_await folder.open(name, {});
    if (file) {
      image.bytes = (co_await (*file)->size()).value_or(0);
      const Result<ImageHeader> header = co_await read_image_header(**file);
      if (header) CO_TRY(check_namespace(header->namespace_id, (*file)->path()));
      if (!header) warn(header.error());
    } else {
      warn(file.error());
    }
    remember(image);  // a load of a bad image fails, and falls back on an older one
  }
  CO_TRY(co_await kj::mv(syncing));
  // What a power loss brings back is removed by the next open.
  for (const std::string& name : names) {
    if (!parse_image_tmp_name(name)) continue;
    Result<void> removed = co_await folder.remove(name);
    if (!removed) warn(removed.error().within("removing what an interrupted save left"));
  }
  co_return ok();
}

// --- Listing ---

Task<Result<void>> ImageDirectory::refresh() {
  const Turns::Turn turn = co_await names_.take();
  co_return co_await list();
}

Task<Result<void>> ImageDirectory::list() {
  std::set<TxId> txids;
  for (const ImageInfo& image : images_) txids.insert(image.txid);
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(path_);
  if (!folder && folder.error().code() != ErrorCode::kNotFound) co_return fail(folder.error());
  if (folder) {
    CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await (*folder)->list());
    for (const std::string& name : names)
      if (const auto txid = parse_image_name(name); txid && txid != adding_) txids.insert(*txid);
    // An operator or a cancelled save may have left a name that is not durable.
    if (is_owner_ && txids.size() > images_.size()) CO_TRY(co_await (*folder)->sync());
  }
  for (const TxId txid : txids) {
    Result<ImageInfo> found = co_await inspect(txid);
    // A disk that cannot read a sector says so each time.
    if (!found && found.error().code() == ErrorCode::kIo) found = co_await inspect(txid);
    note(txid, found);
  }
  co_return ok();
}

Task<Result<ImageInfo>> ImageDirectory::inspect(TxId txid) {
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await open_image(txid, {}));
  const ImagePoint point = image->point();
  if (point.lineage != lineage_.value_or(point.lineage))
    co_return fail(ErrorCode::kForeign, path_of(txid) + " is of another lineage");
  co_return ImageInfo{
      txid,           image->file_bytes(), point.raw_bytes, ImageInfo::Condition::kSound,
      point.position, point.state};
}

void ImageDirectory::note(TxId txid, const Result<ImageInfo>& found) {
  if (found) {
    if (!distrusted_.contains(txid)) remember(*found);
    return;
  }
  const ImageInfo* known = find(txid);
  ImageInfo image = known == nullptr ? ImageInfo{txid} : *known;
  if (found.error().code() == ErrorCode::kBusy) {
    if (image.is_sound()) image.condition = ImageInfo::Condition::kWasSound;
    return remember(image);
  }
  if (known != nullptr && !image.is_bad() && on_loss_) on_loss_(txid, found.error());
  if (found.error().code() == ErrorCode::kNotFound) return forget(txid);
  image.condition = ImageInfo::Condition::kBad;
  remember(image);
}

void ImageDirectory::distrust(TxId txid, const Error& why) {
  if (find(txid) == nullptr) return;
  distrusted_.insert(txid);
  note(txid, fail(why));
}

const ImageInfo* ImageDirectory::find(TxId txid) const {
  const auto image = std::ranges::find(images_, txid, &ImageInfo::txid);
  return image == images_.end() ? nullptr : &*image;
}

void ImageDirectory::forget(TxId txid) {
  std::erase_if(images_, [txid](const ImageInfo& image) { return image.txid == txid; });
  distrusted_.erase(txid);
}

void ImageDirectory::remember(ImageInfo image) {
  std::erase_if(images_, [&](const ImageInfo& other) { return other.txid == image.txid; });
  images_.push_back(image);
  std::ranges::sort(images_, std::ranges::greater(), &ImageInfo::txid);
}

std::string ImageDirectory::path_of(TxId txid) const {
  return fmt::format("{}/{}", path_, image_name(txid));
}

void ImageDirectory::warn(const Error& error) const {
  if (seams_.log) seams_.log(LogLevel::kWarning, error.text());
}

// --- Adding ---

Result<void> ImageDirectory::check_namespace(Uuid found, const std::string& path) const {
  if (namespace_id_.is_nil() || found == namespace_id_) return ok();
  return fail(
      ErrorCode::kForeign,
      fmt::format(
          "image {} belongs to namespace {}, expected {}; move it away, or use its own journal",
          path, to_hex(found), to_hex(namespace_id_)));
}

Result<void> ImageDirectory::check_saving(const ImagePoint& point,
                                          const SaveOptions& options) const {
  const std::string path = path_of(point.position.txid);
  TRY(check_namespace(point.namespace_id, path));
  if (point.configuration.size() > kImageConfigurationBytesMax) {
    return fail(ErrorCode::kTooLarge,
                fmt::format("saving image {}: the configuration has {} bytes, expected up to {}",
                            path, point.configuration.size(), kImageConfigurationBytesMax));
  }
  if (options.chunk_bytes == 0 || options.chunk_bytes > kChunkBytesMax) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("saving image {}: chunks of {} bytes are asked for, expected 1 to {}",
                            path, options.chunk_bytes, kChunkBytesMax));
  }
  return ok();
}

Task<Result<kj::Own<Directory>>> ImageDirectory::folder_to_write() {
  Result<kj::Own<Directory>> folder = co_await seams_.disk.open_directory(path_);
  if (folder || folder.error().code() != ErrorCode::kNotFound) co_return kj::mv(folder);
  co_return co_await seams_.disk.create_directory(path_);
}

Task<Result<SavedImage>> ImageDirectory::add(LogPosition position, Writing write) {
  const TxId txid = position.txid;
  if (adding_)
    co_return fail(
        ErrorCode::kBusy,
        fmt::format("saving image {}: another save is in progress; wait for it", path_of(txid)));
  adding_ = txid;
  KJ_DEFER(adding_.reset());
  Result<kj::Own<Directory>> folder = co_await folder_to_write();
  if (!folder) co_return fail(folder.error().within("saving image " + path_of(txid)));
  ImagePublisher publisher(seams_, **folder);
  CO_ASSIGN_OR_RETURN(const SavedImage saved, co_await write(publisher, find(txid) != nullptr));
  const Turns::Turn turn = co_await names_.take();
  distrusted_.erase(txid);
  remember(
      {txid, saved.bytes, saved.raw_bytes, ImageInfo::Condition::kSound, position, saved.state});
  co_return saved;
}

Task<Result<SavedImage>> ImageDirectory::save(ImagePoint point,
                                              std::function<void(ImageSink&)> declare,
                                              SaveOptions options) {
  CO_TRY(check_saving(point, options));
  SectionPlan plan;
  declare(plan);
  if (const Result<void> declared = plan.check(); !declared)
    co_return fail(declared.error().within("saving image " + path_of(point.position.txid)));
  const Writing write = [&](ImagePublisher& publisher, bool replaces) {
    return publisher.publish(std::move(point), plan, std::move(options), replaces);
  };
  co_return co_await add(point.position, write);
}

Task<Result<SavedImage>> ImageDirectory::receive(LogPosition position, ImagePieces pieces,
                                                 Pace pace) {
  return add(position, [=, this](ImagePublisher& publisher, bool replaces) {
    return publisher.receive({namespace_id_, position}, pieces, pace, replaces);
  });
}

Task<Result<SavedImage>> ImageDirectory::adopt(LogPosition position, Digest state, std::string path,
                                               Pace pace) {
  return add(position, [=, this](ImagePublisher& publisher, bool replaces) {
    return publisher.adopt({namespace_id_, position, state}, path, pace, replaces);
  });
}

// --- Reading ---

Task<Result<kj::Own<File>>> ImageDirectory::open_file(TxId txid, OpenMode mode) {
  std::erase_if(lent_, [](const auto& lent) { return lent.second.expired(); });
  std::shared_ptr<const TxId> loan = lent_[txid].lock();
  if (loan == nullptr) loan = std::make_shared<const TxId>(txid);
  lent_[txid] = loan;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(path_));
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder->open(image_name(txid), mode));
  co_return file.attach(std::move(loan));
}

Task<Result<kj::Own<ImageReader>>> ImageDirectory::open_image(TxId txid, OpenMode mode) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open_file(txid, mode));
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await ImageReader::open(kj::mv(file)));
  CO_TRY(check_namespace(image->header().namespace_id, image->path()));
  if (image->header().txid != txid.value) {
    const auto renamed =
        image_damaged(fmt::format("the header at offset 0 is of txid {}, the name says {}: renamed",
                                  image->header().txid, txid.value));
    co_return fail(image->named(renamed.error()));
  }
  co_return kj::mv(image);
}

Task<Result<ImagePoint>> ImageDirectory::peek(TxId txid) {
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await open_image(txid, {}));
  co_return image->point();
}

Task<Result<LoadedImage>> ImageDirectory::load(TxId txid,
                                               std::function<Result<void>(ImageSource&)> declare) {
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await open_image(txid, {}));
  co_return co_await load_sections(*image, seams_.workers, std::move(declare));
}

Task<Result<void>> ImageDirectory::verify(TxId txid, Pace pace) {
  const OpenMode past_the_cache{.direct = true};
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await open_image(txid, past_the_cache));
  GiveWay give_way = give_way_at(seams_.clock, std::move(pace));
  CO_TRY(co_await verify_image(*image, seams_.workers, std::move(give_way)));
  distrusted_.erase(txid);
  co_return ok();
}

// --- Removing ---

Task<Result<void>> ImageDirectory::set_aside(TxId txid) {
  const Turns::Turn turn = co_await names_.take();
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await folder_to_write());
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await folder->list());
  const std::set<std::string> taken(names.begin(), names.end());
  unsigned n = 1;
  while (taken.contains(image_damaged_name(txid, n))) ++n;
  if (taken.contains(image_name(txid)))
    CO_TRY(co_await folder->rename(image_name(txid), image_damaged_name(txid, n)));
  forget(txid);
  co_return co_await folder->sync();
}

Task<Result<std::vector<ImageInfo>>> ImageDirectory::retain(std::size_t keep, TxId log_start,
                                                            const ImageDirectory* neighbour) {
  if (keep == 0)
    co_return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("retaining images in {}: 0 are to be kept, expected 1 or more", path_));
  Turns::Turn turn = co_await names_.take();
  CO_TRY(co_await list());
  std::set<TxId> leaving;
  for (const ImageInfo& image : images_)
    if (image.txid != adding_ && is_surplus(image.txid, *this, neighbour, keep, log_start))
      leaving.insert(image.txid);
  if (leaving.empty()) co_return images_;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await seams_.disk.open_directory(path_));
  for (const TxId txid : leaving) {
    forget(txid);
    CO_TRY(co_await folder->rename(image_name(txid), image_tmp_name(txid)));
  }
  turn.end();
  CO_TRY(co_await folder->sync());  // whoever finds their names after a crash finds them whole
  for (const TxId txid : leaving) {
    const bool is_shared = co_await folder->may_have_other_names(image_tmp_name(txid));
    const auto lent = lent_.find(txid);
    const bool is_read = lent != lent_.end() && !lent->second.expired();
    Result<void> removed;
    if (is_read || is_shared)  // shortened step by step, it would break off for its reader
      removed = co_await folder->remove(image_tmp_name(txid));
    else
      removed = co_await remove_gradually(*folder, image_tmp_name(txid), seams_.clock);
    CO_TRY(std::move(removed));
  }
  CO_TRY(co_await folder->sync());
  co_return images_;
}

Task<Result<std::uint64_t>> ImageDirectory::make_room(std::uint64_t bytes, TxId log_start) {
  CO_ASSIGN_OR_RETURN(std::uint64_t free, co_await free_bytes());
  if (free >= bytes) co_return free;
  CO_TRY(co_await refresh());
  // The older images are the fallback for a corrupt one, so they give way only to a verified one.
  const std::vector<ImageInfo> listed = images_;
  for (std::size_t i = 0; i + 1 < listed.size(); ++i) {
    if (listed[i].is_bad()) continue;
    const Result<void> verified = co_await verify(listed[i].txid, nullptr);
    if (verified) break;
    if (verified.error().code() != ErrorCode::kDamaged) co_return fail(verified.error());
    distrust(listed[i].txid, verified.error());
  }
  for (std::size_t keep = listed.size(); keep > 1 && free < bytes;) {
    --keep;
    CO_TRY(co_await retain(keep, log_start));
    CO_ASSIGN_OR_RETURN(free, co_await free_bytes());
  }
  co_return free;
}

Task<Result<std::uint64_t>> ImageDirectory::free_bytes() {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> folder, co_await folder_to_write());
  co_return co_await folder->free_bytes();
}

}  // namespace varve
