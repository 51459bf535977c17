// shared://: the journal in a directory that several machines mount.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/result.h"
#include "editlog/format/segment_names.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"
#include "journal/heartbeats/heartbeat_links.h"
#include "journal/kinds/directory_kind.h"
#include "journal/kinds/journal_folders.h"
#include "journal/lease_setting.h"
#include "journal/lost_journal.h"
#include "journal/open/start_images.h"
#include "journal/open/store_images.h"
#include "journal/shared/shared_claim.h"
#include "journal/shared/shared_journal.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_verifier.h"
#include "journal/view/kind_status.h"
#include "journal/view/stored_view.h"
#include "store/directory_store.h"
#include "store/store_address.h"

namespace varve {
namespace {

// The images in a shared directory. Each lineage has its own folder, because the images of an older
// lineage no longer fit the log.
struct SharedImages {
  static constexpr std::chrono::seconds kPatience{10};

  SharedImages(Seams seams, const std::string& home, std::uint64_t lineage)
      : objects(seams, directory_store(seams, shared_store_path(home, lineage)), kPatience) {}

  Task<Result<TxId>> oldest_kept(std::size_t keep) {
    CO_ASSIGN_OR_RETURN(const std::vector<TxId> kept, co_await images.counted(keep));
    co_return kept.empty() ? TxId() : kept.back();
  }

  // Reads a small image, and lists the parts of a large image.
  Task<Result<bool>> has_image_from(TxId least) {
    CO_ASSIGN_OR_RETURN(const bool was_read, co_await images.probe(least, kReadAtStopBytesMax));
    if (was_read) co_return true;
    CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> all, co_await images.list());
    if (all.empty()) co_return false;
    std::vector<ObjectHead> heads(1);
    CO_ASSIGN_OR_RETURN(heads.front(),
                        co_await objects.get_head(image_object(all.front().position.txid)));
    CO_ASSIGN_OR_RETURN(const std::string missing, co_await objects.find_missing_part(heads));
    co_return missing.empty();
  }

  StoredObjects objects;
  StoredImages images{objects};
};

// As on a node, an image leaves an eighth of the reserve's size to the log and the heartbeats
// (R97).
Task<Result<void>> check_room_for_image(Disk& disk, std::string home, std::uint64_t reserve_bytes,
                                        std::uint64_t image_bytes) {
  const std::uint64_t left_free = reserve_bytes / 8;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await disk.open_directory(home));
  CO_ASSIGN_OR_RETURN(const std::uint64_t free, co_await directory->free_bytes());
  if (free >= image_bytes + left_free) co_return ok();
  co_return fail(ErrorCode::kNoSpace,
                 fmt::format("{} has no room for an image of {} bytes that leaves {} bytes free "
                             "for the log; free some space",
                             home, image_bytes, left_free));
}

std::shared_ptr<StoredObjects> shared_objects(Seams seams, const std::string& home,
                                              std::uint64_t lineage) {
  const auto shared = std::make_shared<SharedImages>(seams, home, lineage);
  return {shared, &shared->objects};
}

class SharedKind final : public DirectoryKind {
 public:
  KindTraits traits() const override { return {.has_files = true}; }

  Task<Result<OpenedJournal>> open_any(Seams seams, JournalUrl url, const Options& options,
                                       std::string images) const override {
    if (options.store_lease.count() != 0) CO_TRY(check_lease(options.store_lease));
    CO_ASSIGN_OR_RETURN(OpenedJournal opened,
                        co_await DirectoryKind::open_any(seams, url, options, images));
    auto& journal = kj::downcast<SharedJournal>(*opened.journal);
    const auto lease = options.store_lease.count() > 0 ? options.store_lease : kSharedLease;
    const auto shared = std::make_shared<SharedImages>(seams, url.path, journal.lineage());
    shared->images.check_room_with(std::bind_front(check_room_for_image, std::ref(seams.disk),
                                                   url.path, options.disk_reserve_bytes));
    keep_images_in_store(seams, opened, shared->images,
                         {shared->objects.store().address(), options.images_kept, lease});
    opened.images = opened.images.attach(std::shared_ptr(shared));
    // Without elections, purges do not wait for the shared images, only for this process's own. The
    // shared directory may be too small to hold images.
    if (!url.elects) co_return kj::mv(opened);
    journal.limit_purges([&journal, shared, kept = options.images_kept] {
      return shared->oldest_kept(journal.is_full() ? 1 : kept);
    });
    const NotePlace place{.store = directory_address(url.path),
                          .namespace_id = journal.namespace_id(),
                          .lineage = journal.lineage(),
                          .lease = lease,
                          .hold = kSharedLease / 4,
                          .unused = Epoch{1}};  // epoch 1 only decides the namespace
    opened.meet = std::bind_front(heartbeat_links, seams, place);
    co_return kj::mv(opened);
  }

  // kFenced: another process took a higher epoch meanwhile.
  Task<Result<Fenced>> fence(Seams seams, JournalUrl url, std::string, std::string) const override {
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, url.path));
    const Uuid writer = seams.random.uuid();
    CO_ASSIGN_OR_RETURN(ClaimedEpoch claimed, co_await claim_newest_epoch(*shared, writer));
    CO_TRY(co_await claimed.file->store(claimed.record));
    Fenced fenced;
    fenced.effect = "no older writer can acknowledge a transaction any more";
    fenced.epoch = claimed.record.epoch;
    fenced.highest = Epoch{claimed.record.epoch.value - 1};
    // Read the end only after the claim: an older writer has synced everything that it acknowledged
    // before the file of the new epoch became visible.
    CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(*shared));
    fenced.end = view.end;
    co_return fenced;
  }

  Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                WorkWatcher&) const override {
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, url.path));
    CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(*shared));
    DescribedJournal::Facts facts;
    CO_ASSIGN_OR_RETURN(facts.committed, co_await known_committed(*shared));
    if (facts.committed.txid < view.start.txid) facts.committed = view.start;
    facts.journal = {"", shared->namespace_id(), shared->lineage()};
    facts.start = {view.start, shared->configuration()};
    facts.highest_txid = view.end.txid;
    facts.highest_epoch = view.epoch;
    // A closed journal has no other location that gets later transactions.
    const Result<void> home = check_home(*shared, view.configuration.bytes);
    if (!home && !is_closed(view.configuration.bytes)) facts.departure = home.error();
    facts.read_after = [&directory = *shared](LogPosition after) {
      const SharedReader::After behind{after.txid, after.digest};
      return Result<kj::Own<FrameReader>>(kj::heap<SharedReader>(directory, nullptr, behind));
    };
    kj::Own<JournalSource> source = kj::heap<DescribedJournal>(std::move(facts));
    co_return source.attach(kj::mv(shared));
  }

  Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                       FollowFrom from) const override {
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, url.path));
    CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(*shared));
    CO_ASSIGN_OR_RETURN(const LogPosition committed, co_await known_committed(*shared));
    JournalFollower follower;
    follower.status = {.first = view.start.txid.next(),
                       .last = std::max(view.start.txid, committed.txid),
                       .segments = view.segments.size(),
                       .bytes = view.bytes()};
    SharedReader::After after{from.before_segment(follower.status, view.segments), std::nullopt};
    if (from.after) after = {from.after->txid, from.after->digest, from.after->epoch};
    kj::Own<FrameReader> frames = kj::heap<SharedReader>(*shared, nullptr, after);
    follower.frames =
        open_cursor(frames.attach(kj::mv(shared)), {after.txid}, poll_for_frames(seams.clock));
    co_return kj::mv(follower);
  }

  Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const override {
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, url.path));
    const auto view = co_await view_shared(*shared);
    if (!view) co_return fail(view.error().within("the log of the shared journal " + url.path));
    FoundLog log;
    log.home = shared->path();
    const JournalIdentity journal{"", shared->namespace_id(), shared->lineage()};
    log.epochs = EpochsHead{journal, view->start.txid, view->epoch, view->committed.txid};
    for (const SharedSegment& segment : view->older) {
      LogPart part;
      CO_ASSIGN_OR_RETURN(part.files.directory, co_await shared->open_log(segment.epoch));
      part.files.names = {file_name(segment.name)};
      part.files.whole_directory = true;
      part.upto = segment.last.txid;
      log.parts.push_back(kj::mv(part));
    }
    if (view->epoch.value == 0) co_return kj::mv(log);  // there was no writer yet
    CO_ASSIGN_OR_RETURN(kj::Own<Directory> newest, co_await shared->open_log(view->epoch));
    const std::string newest_path = newest->path();
    LogPart part;
    CO_ASSIGN_OR_RETURN(part.files, co_await find_segments(seams.disk, newest_path));
    log.parts.push_back(kj::mv(part));
    co_return kj::mv(log);
  }

  Task<Result<LogVerification>> verify_files(Seams seams, JournalUrl url,
                                             VerifyProgress progress) const override {
    return verify_shared(seams, std::move(url.path), std::move(progress));
  }

  // Falls back to DirectoryKind, because older releases put no images into the shared directory.
  Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const override {
    const auto shared = co_await SharedDirectory::open_existing(seams, url.path);
    if (!shared && (shared.error().code() == ErrorCode::kIo || !blames_the_file(shared.error())))
      co_return fail(shared.error());
    if (shared) {
      const auto objects = shared_objects(seams, url.path, (*shared)->lineage());
      CO_ASSIGN_OR_RETURN(FoundFiles found, co_await stored_image_files(objects));
      if (!found.names.empty()) co_return kj::mv(found);
    }
    co_return co_await DirectoryKind::find_images(seams, url);
  }

  Task<KindStatus> status(Seams seams, JournalUrl url) const override {
    return status_of_shared(seams, std::move(url.path));
  }

  Task<Result<void>> check_identity(Seams seams, std::string path) const override {
    CO_TRY(co_await SharedDirectory::open_existing(seams, path));
    co_return ok();
  }

  Task<Result<TxId>> check_start(Seams seams, std::string path, ImagePoint state) const override {
    CO_ASSIGN_OR_RETURN(auto shared, co_await SharedDirectory::open_existing(seams, path));
    if (shared->namespace_id() != state.namespace_id)
      co_return fail(ErrorCode::kForeign, path + " holds another journal now");
    CO_ASSIGN_OR_RETURN(const SharedView view, co_await view_shared(*shared));
    CO_TRY(check_reaches(path, view.end, state.position));
    if (view.start.txid == TxId()) co_return TxId();
    SharedImages stored(seams, path, shared->lineage());
    const Result<bool> has_image = co_await stored.has_image_from(view.start.txid);
    co_return has_image.value_or(false) ? TxId() : view.start.txid;
  }

 private:
  Task<Result<kj::Own<Journal>>> open_journal(Seams seams, std::string path,
                                              const Options& options) const override {
    const LocalLogOptions log = log_options(options);
    const RollPolicy roll = roll_policy(options);
    CO_ASSIGN_OR_RETURN(auto journal, co_await SharedJournal::open(seams, path, log, roll));
    co_return kj::Own<Journal>(kj::mv(journal));
  }
};

}  // namespace

const JournalKind& shared_kind() {
  static constexpr SharedKind kKind;
  return kKind;
}

}  // namespace varve
