#include "journal/node/upkeep/image_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/result.h"
#include "fsimage/file_pieces.h"
#include "fsimage/image_pace.h"
#include "journal/member_addresses.h"
#include "journal/node/copy/copy_images.h"
#include "journal/node/copy/image_place.h"
#include "journal/node/upkeep/lost_segments.h"
#include "journal/wire/image_client.h"
#include "journal/wire/state_votes.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kListingPatience{250};

bool is_broken_connection(const Error& error) {
  return error.code() == ErrorCode::kClosed || error.code() == ErrorCode::kIo;
}

}  // namespace

ImageKeeper::ImageKeeper(Seams seams, JournalCopy& copy, BackupRegistry& backups,
                         ImageKeeperOptions options)
    : seams_(seams),
      copy_(copy),
      options_(options),
      failed_fetches_(seams.clock, options.retry),
      purge_gate_(seams, kj::Own<BackupRegistry>(&backups, kj::NullDisposer::instance)),
      woken_(lacks_image()) {
  tasks_.add(look_again_and_again());
}

ImageKeeper::~ImageKeeper() noexcept(false) {}

JournalIdentity ImageKeeper::journal() const {
  return {copy_.name(), copy_.namespace_id(), copy_.lineage()};
}

// --- Looking at the others ---

// Others have purged what is below the log's beginning, and this copy has no image of it: it was
// just made, or its images were damaged.
bool ImageKeeper::lacks_image() const {
  return copy_.images().newest() < copy_.log()->start().position.txid;
}

void ImageKeeper::wake() {
  woken_ = true;
  if (waiting_.get() != nullptr) waiting_->fulfill();
}

kj::Promise<void> ImageKeeper::when_due() {
  if (woken_) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiting_ = kj::mv(paf.fulfiller);
  const bool well = problem_.empty() && !lacks_image() && !has_unheard_member_;
  return paf.promise.exclusiveJoin(seams_.clock.after(well ? options_.interval : options_.retry));
}

Task<void> ImageKeeper::look_again_and_again() {
  while (true) {
    co_await when_due();
    woken_ = false;
    auto looked = co_await look();
    const std::string problem = looked ? std::string() : looked.error().text();
    if (!problem.empty() && problem != problem_)
      seams_.log(LogLevel::kInfo,
                 fmt::format("journal {}: this node does not have the newest image yet: {}",
                             copy_.name(), problem));
    problem_ = problem;
  }
}

// Asks all of them, also when one has nothing new: so they learn of what is new here. The look
// fails only if this copy ends without an image that it needs or knows of. A member that cannot
// list its images has the problem itself.
Task<Result<void>> ImageKeeper::look() {
  if (copy_.failure() || copy_.removed()) co_return ok();
  CO_TRY(co_await copy_.images().open());
  CO_TRY(co_await copy_.images().refresh());
  const std::shared_ptr<LocalLog> log = copy_.log();
  Result<void> looked = ok();
  TxId missed;  // the newest image that has not come; `looked` says why
  const auto note = [&](TxId image, const Result<void>& taken) {
    if (taken || taken.error().code() == ErrorCode::kClosed || image < missed) return;
    missed = image;
    looked = taken;
  };
  if (lacks_image()) {
    const LogStart start = log->start();
    const Result<void> covered = co_await do_cover(start);
    note(start.position.txid, covered);
  }
  Result<void> unheard = ok();
  bool is_any_heard = false;
  for (const std::string& address : member_addresses(log->configuration().bytes, log->disk_id())) {
    const Result<std::vector<wire::HeldImage>> images = co_await ask_for_images(
        seams_, address, journal(), copy_.images().newest(), options_.patience);
    if (!images) {
      if (images.error().code() != ErrorCode::kClosed) unheard = fail(images.error());
      continue;
    }
    announced_ = TxId();
    is_any_heard = true;
    if (images->empty()) continue;
    const Result<void> taken = co_await take_if_newer(address, images->front());
    note(images->front().position.txid, taken);
  }
  // If no member answers, only the members' own questions tell this node that it is behind.
  if (!is_any_heard) note(announced_, unheard);
  has_unheard_member_ = !unheard;
  co_return copy_.images().newest() >= missed ? ok() : looked;
}

Task<Result<void>> ImageKeeper::take_if_newer(std::string address, wire::HeldImage image) {
  const TxId mine = copy_.images().newest();
  if (image.position.txid <= mine) co_return ok();
  if (is_contested(image, replicas_)) co_return ok();
  // A full copy cannot store the log that leads to the new image, so its outdated files go (R97).
  if (const JournalCopyStatus status = copy_.status(); status.is_full || !status.refusal.empty()) {
    co_await end_contests_below(image.position.txid);
    CO_TRY(co_await copy_.images().keep_only_newest(copy_.log()->start().position.txid));
    const TxId limit = co_await purge_gate_.limit(mine, true);
    CO_TRY(co_await copy_.damage().purge(TxId(), limit));
  }
  // Before it travels.
  CO_TRY(co_await check_place_of_image(copy_.log(), image.position));
  co_return co_await fetch(std::move(address), image);
}

Task<Result<void>> ImageKeeper::fetch(std::string address, wire::HeldImage image) {
  const LogPosition position = image.position;
  if (const auto objection = failed_fetches_.objection(address, position.txid))
    co_return fail(*objection);
  CO_ASSIGN_OR_RETURN(
      kj::Own<ImageDownload> download,
      co_await ImageDownload::open(seams_, address, journal(), position.txid, options_.patience));
  const Result<void> stored =
      co_await store({position, download->image().bytes}, download->pieces());
  if (!stored) {
    if (!is_broken_connection(stored.error()))
      failed_fetches_.note(address, position.txid, stored.error());
    co_return fail(stored.error());
  }
  seams_.log(LogLevel::kInfo, fmt::format("journal {}: the image of txid {} came from {}",
                                          copy_.name(), position.txid.value, address));
  co_return ok();
}

// A new image pushes out the oldest one, which may be the last right one. So a contest ends now,
// also while a vote is missing.
Task<void> ImageKeeper::end_contests_below(TxId txid) {
  const std::vector<wire::HeldImage> held = copy_.images().all();
  for (const wire::HeldImage& older : held)
    if (older.position.txid < txid && is_contested(older, replicas_))
      co_await copy_.images().dispute(older.position.txid);
}

Task<Result<void>> ImageKeeper::store(wire::HeldImage image, ImagePieces pieces, File* offered) {
  co_await end_contests_below(image.position.txid);
  Pace pace = beside_log(seams_.clock, [this] { return copy_.counts().batches; });
  std::function<TxId()> log_start = [this] { return copy_.log()->start().position.txid; };
  if (offered != nullptr)
    co_return co_await copy_.images().adopt(image.position, *offered, pace, log_start);
  co_return co_await copy_.images().take_in(image, std::move(pieces), std::move(pace),
                                            std::move(log_start));
}

// --- For others ---

Task<std::vector<wire::HeldImage>> ImageKeeper::offers(wire::ImagesRequest request) {
  if (request.room_bytes > 0) {
    co_await end_contests_below(TxId{UINT64_MAX});
    // If the room is not enough, the write of the image says so.
    (void)co_await copy_.images().make_room(request.room_bytes, copy_.log()->start().position.txid);
  }
  co_await refresh();
  announced_ = std::max(announced_, request.newest);
  if (request.newest > copy_.images().newest()) wake();
  co_return copy_.images().all();
}

kj::Promise<void> ImageKeeper::refresh() {
  kj::Promise<void> listed = listed_.wait();
  if (!std::exchange(is_listing_, true)) tasks_.add(list_disk());
  return listed.exclusiveJoin(seams_.clock.after(kListingPatience));
}

Task<void> ImageKeeper::list_disk() {
  const TxId newest = copy_.images().newest();
  const Result<void> listed = co_await copy_.images().refresh();
  if ((!listed && problem_.empty()) || copy_.images().newest() < newest) wake();
  co_await look_for_lost_segments(seams_.disk, copy_);
  is_listing_ = false;
  listed_.raise();
}

Task<Result<void>> ImageKeeper::take_in(wire::HeldImage image, ImagePieces pieces, File* offered) {
  CO_TRY(co_await copy_.images().open());
  CO_TRY(co_await check_place_of_image(copy_.log(), image.position));
  CO_TRY(co_await store(image, std::move(pieces), offered));
  co_await look_for_disputes();
  wake();
  co_return ok();
}

void ImageKeeper::check_images() {
  is_check_asked_ = true;
  if (!std::exchange(is_checking_, true)) tasks_.add(check_while_asked());
}

Task<void> ImageKeeper::check_while_asked() {
  while (std::exchange(is_check_asked_, false)) {
    const std::uint64_t damaged = copy_.counts().images_damaged;
    Pace pace = beside_log(seams_.clock, [this] { return copy_.counts().batches; });
    co_await copy_.images().scrub(std::move(pace));
    if (copy_.counts().images_damaged != damaged) wake();
  }
  is_checking_ = false;
}

// --- Disputed images ---

void ImageKeeper::hear_of_states(std::vector<wire::ReplicaInfo> replicas) {
  replicas_ = with_earlier_votes(std::move(replicas), replicas_);
  const auto disputed = [this](const wire::HeldImage& i) { return is_disputed(i, replicas_); };
  if (std::ranges::any_of(copy_.images().all(), disputed)) tasks_.add(look_for_disputes());
}

Task<void> ImageKeeper::look_for_disputes() {
  const std::vector<wire::HeldImage> images = copy_.images().all();
  for (const wire::HeldImage& image : images)
    if (is_disputed(image, replicas_)) co_await copy_.images().dispute(image.position.txid);
}

// --- Before a copy begins anew ---

kj::Promise<Result<void>> ImageKeeper::cover(LogStart start) {
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  tasks_.add(do_cover(std::move(start))
                 .then([done = kj::mv(paf.fulfiller)](Result<void>&& covered) mutable {
                   done->fulfill(kj::mv(covered));
                 }));
  return kj::mv(paf.promise);
}

// The newest members first, since the others may be gone.
std::vector<std::string> ImageKeeper::members_for(const LogStart& start) const {
  return member_addresses_of_both(writers_configuration_, start.configuration,
                                  copy_.log()->disk_id());
}

// The frame of the image is not in this copy. That it is committed is the word of a member whose
// log has it, as with the frames of a pull.
Task<Result<void>> ImageKeeper::do_cover(LogStart start) {
  CO_TRY(co_await copy_.images().open());
  CO_TRY(co_await copy_.images().refresh());
  const TxId least = start.position.txid;
  std::string problems;
  const std::vector<std::string> addresses = members_for(start);
  for (const std::string& address : addresses) {
    if (copy_.images().newest() >= least) break;
    const Result<void> covered = co_await cover_from(address, least);
    if (!covered) problems += fmt::format(" {};", covered.error().text());
  }
  if (copy_.images().newest() >= least) co_return ok();
  co_return fail(
      ErrorCode::kBusy,
      fmt::format("the log begins after txid {}, and no member gives an image at or above "
                  "it now:{}",
                  least.value, problems));
}

Task<Result<void>> ImageKeeper::cover_from(std::string address, TxId least) {
  const TxId mine = copy_.images().newest();
  CO_ASSIGN_OR_RETURN(const std::vector<wire::HeldImage> images,
                      co_await ask_for_images(seams_, address, journal(), mine, options_.patience));
  Result<void> fetched =
      fail(ErrorCode::kNotFound,
           fmt::format("{} has no image at or above txid {}", address, least.value));
  // The newest one may be damaged there.
  for (const wire::HeldImage& image : images) {
    if (image.position.txid < least) break;
    fetched = co_await copy_from_replica(image);
    if (!fetched) fetched = co_await fetch(address, image);
    if (fetched) break;
  }
  co_return fetched;
}

// The replica of an empty host has fetched the image before its node became a member (R120). The
// node makes a copy, because a link would last if that replica did not hand its file over.
Task<Result<void>> ImageKeeper::copy_from_replica(wire::HeldImage image) {
  ImageDirectory folder(seams_, copy_.images().folder_of_replica(), copy_.namespace_id(),
                        copy_.lineage());
  CO_TRY(co_await folder.refresh());
  const auto is_the_same = [&image](const ImageInfo& own) {
    return own.is_sound() && own.position == image.position && own.bytes == image.bytes &&
           own.state == image.state && image.state != Digest();
  };
  if (std::ranges::none_of(folder.images(), is_the_same))
    co_return fail(ErrorCode::kNotFound, "the replica does not have that image");
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await folder.open_file(image.position.txid));
  CO_TRY(co_await store(image, pieces_of_file(*file, image.bytes)));
  seams_.log(LogLevel::kInfo, fmt::format("journal {}: the image of txid {} came from {}",
                                          copy_.name(), image.position.txid.value, folder.path()));
  co_return ok();
}

}  // namespace varve
