// zk://, s3://, hdfs:// and store://: the journal and its images in a passive store.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/segment_names.h"
#include "journal/heartbeats/heartbeat_links.h"
#include "journal/kinds/journal_kind.h"
#include "journal/lease_setting.h"
#include "journal/lost_journal.h"
#include "journal/open/start_images.h"
#include "journal/open/store_images.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_journal.h"
#include "journal/stored/stored_reader.h"
#include "journal/view/kind_status.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

// An open journal waits this many election timeouts for its store, which may be electing a leader
// of its own.
constexpr int kLeasesOfTimeout = 6;

StoredVersion version_with_lease(Random& random, std::chrono::milliseconds lease) {
  StoredVersion version = new_stored_version(random);
  version.lease = lease;
  return version;
}

// A stop waits this long for each answer of a store.
constexpr std::chrono::seconds kStopPatience{2};

// One attempt of OpenedJournal::check_start. A store that lists no image has lost data (S24).
Task<Result<TxId>> check_stored_start(Seams seams, StoredPlace place, ImagePoint state) {
  CO_ASSIGN_OR_RETURN(kj::Own<StoredLog> log, co_await StoredLog::open(seams, place));
  if (log->version().namespace_id != state.namespace_id)
    co_return fail(ErrorCode::kForeign, log->address() + " holds another journal now");
  CO_TRY(check_reaches(log->address(), log->tip(), state.position));
  StoredAudit audit(*log);
  CO_TRY(co_await audit.audit_parts());
  // The audit only lists the parts, so it misses a part that was emptied.
  CO_ASSIGN_OR_RETURN(const std::vector<StoredImage> images, co_await log->images().list());
  const TxId image = images.empty() ? TxId() : images.front().position.txid;
  std::uint64_t bytes = 0;
  for (const auto& [first, segment] : log->packed_segments()) {
    if (segment.last <= image) continue;
    CO_ASSIGN_OR_RETURN(const ObjectHead head, co_await log->segment_head(first, segment.last));
    if ((bytes += head.bytes) > kReadAtStopBytesMax) break;
    CO_TRY(co_await log->objects().verify(head));
  }
  const TxId start = log->start().position.txid;
  if (start == TxId()) co_return start;
  const Result<bool> read = co_await log->images().probe(start, kReadAtStopBytesMax);
  co_return read ? TxId() : start;
}

// Reads one segment or commit of a log before a gap. An object that a round has removed is no loss.
Task<Result<void>> verify_earlier_object(StoredLog& log, std::string name,
                                         std::optional<TxId> commit) {
  Result<void> read;
  if (commit) {
    const Result<TailObject> object = co_await log.read_object(*commit);
    if (!object) read = fail(object.error());
  } else if (const Result<ObjectHead> head = co_await log.objects().get_head(name); head) {
    read = co_await log.objects().verify(*head);
  } else {
    read = fail(head.error());
  }
  if (read) co_return read;
  const auto there = co_await log.objects().get(name);
  co_return there && !*there ? ok() : read;
}

// A backup keeps its log from before a gap (B2), and no reader of the newest log reaches that.
// Adds a copy to `verified` for each corrupt object of it.
Task<Result<void>> verify_logs_before_gap(Seams seams, JournalUrl url, VerifiedJournal& verified) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place_to_view(url)));
  const TxId start = log->start().position.txid;
  CO_ASSIGN_OR_RETURN(const StoreNames segments, co_await log->objects().list(kSegmentsFolder));
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await log->objects().list(kTailFolder));
  std::vector<std::pair<std::string, std::optional<TxId>>> earlier;
  for (const std::string& name : segments)
    if (const auto segment = parse_segment_name(name); segment && segment->first <= start)
      earlier.emplace_back(object_in(kSegmentsFolder, name), std::nullopt);
  for (const std::string& name : tail)
    if (const TxId first{parse_stored_number(name).value_or(UINT64_MAX)}; first <= start)
      earlier.emplace_back(object_in(kTailFolder, name), first);
  for (const auto& [name, commit] : earlier) {
    const Result<void> read = co_await verify_earlier_object(*log, name, commit);
    if (!read)
      verified.copies.push_back({log->address(), {}, read.error().within("the log before a gap")});
  }
  co_return ok();
}

class StoredKind final : public JournalKind {
 public:
  KindTraits traits() const override { return {.elects = true, .far_away = true}; }

  Task<Result<OpenedJournal>> open_any(Seams seams, JournalUrl url, const Options& options,
                                       std::string images) const override {
    std::optional<StoredVersion> fresh;
    if (options.create_if_missing) fresh = version_with_lease(seams.random, options.store_lease);
    const StoredPlace stored{url.store, url.archive, options.quorum_patience};
    CO_ASSIGN_OR_RETURN(auto owned, co_await StoredLog::open_to_write(seams, stored, fresh));
    StoredLog& log = *owned;
    log.objects().set_timeout(
        std::max(options.quorum_patience, kLeasesOfTimeout * log.version().lease));
    if (is_unfinished_copy(log)) co_return fail(unfinished_at(log.address()));
    StoredWriterOptions writer;
    writer.roll = roll_policy(options);
    writer.segment_bytes = std::min(writer.segment_bytes, options.segment_bytes_max);
    writer.commit_interval = options.commit_interval;
    OpenedJournal opened;
    CO_ASSIGN_OR_RETURN(auto journal, co_await StoredJournal::open(kj::mv(owned), writer));
    StoredAudit& audit = journal->audit();
    opened.journal = kj::mv(journal);
    opened.until_lost = [&audit](bool leads) -> kj::Promise<Error> {
      return audit.until_lost(leads);
    };
    opened.audit = [&audit](bool /*leads*/) { return audit.audit_all(); };
    const StoredPlace at_stop{url.store, url.archive, kStopPatience};
    opened.check_start = [seams, at_stop](const ImagePoint& state) {
      return confirm_start(seams.clock, [=] { return check_stored_start(seams, at_stop, state); });
    };
    CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> own,
                        co_await open_own_images(seams, images, log.version().namespace_id));
    opened.images = kj::heap<HostImages>(seams, kj::mv(own), *opened.journal);
    const StoredVersion& version = log.version();
    keep_images_in_store(seams, opened, log.images(),
                         {log.address(), options.images_kept, version.lease});
    const NotePlace place{.store = url.store,
                          .namespace_id = version.namespace_id,
                          .lineage = version.lineage,
                          .lease = version.lease,
                          .hold = version.lease / 4,
                          .has_quick_claims = true};
    opened.meet = std::bind_front(heartbeat_links, seams, place);
    opened.committed = [&log] { return log.end().txid; };
    opened.follow = [&log](LogPosition after, const MembersAhead&) {
      return read_stored_after(log, after, std::nullopt);
    };
    co_return kj::mv(opened);
  }

  Task<Result<void>> format(Seams seams, JournalUrl url,
                            std::chrono::milliseconds lease) const override {
    const StoredPlace place{url.store, url.archive};
    const StoredVersion fresh = version_with_lease(seams.random, lease);
    CO_ASSIGN_OR_RETURN(auto log, co_await StoredLog::open_to_write(seams, place, fresh));
    if (log->version().store_id == fresh.store_id) co_return ok();
    co_return fail(ErrorCode::kExists, fmt::format("{} holds a {} already", log->address(),
                                                   log->version().backup ? "backup" : "journal"));
  }

  // A claim alone does not stop the old writer's commits; only a fence does. So this runs a whole
  // term without transactions.
  Task<Result<Fenced>> fence(Seams seams, JournalUrl url, std::string name,
                             std::string host) const override {
    const StoredPlace place{url.store, url.archive};
    CO_ASSIGN_OR_RETURN(auto log, co_await StoredLog::open_to_write(seams, place, std::nullopt));
    const StoredWriterOptions options;
    CO_ASSIGN_OR_RETURN(auto journal, co_await StoredJournal::open(kj::mv(log), options));
    WriterClaim claim;
    claim.name = std::move(name);
    claim.host = std::move(host);
    claim.is_command = true;
    CO_ASSIGN_OR_RETURN(auto writer, co_await journal->become_writer(std::move(claim)));
    CO_TRY(co_await writer->close());
    co_return Fenced{writer->epoch(), Epoch{writer->epoch().value - 1},
                     journal->writer()->inherited(),
                     "the store refuses the next commit of each older writer"};
  }

  Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                       FollowFrom from) const override {
    StoredPlace place{std::move(url.store), std::move(url.archive)};
    place.viewer = from.also_uncommitted;
    CO_ASSIGN_OR_RETURN(kj::Own<StoredLog> log, co_await StoredLog::open(seams, place));
    const Uuid found = log->version().namespace_id;
    if (!from.namespace_id.is_nil() && from.namespace_id != found)
      co_return fail(ErrorCode::kForeign,
                     fmt::format("following {}: expected namespace {}, found {}", log->address(),
                                 to_hex(from.namespace_id), to_hex(found)));
    kj::Own<FrameReader> frames;
    if (from.after) {
      CO_ASSIGN_OR_RETURN(frames, co_await read_stored_after(*log, *from.after, std::nullopt));
    } else {
      frames = read_stored(*log, from.before_segment(log->status(), log->segments()), std::nullopt);
    }
    JournalFollower follower;
    follower.status = log->status();
    follower.frames = frames.attach(kj::mv(log));
    co_return kj::mv(follower);
  }

  Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                WorkWatcher& /*watcher*/) const override {
    return describe_stored(seams, std::move(url));
  }
  Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const override {
    return find_stored_log(seams, std::move(url));
  }
  Task<Result<FoundFiles>> find_images(Seams seams, JournalUrl url) const override {
    return find_stored_images(seams, std::move(url));
  }
  // Only the object BACKUP records where a backup ended, and so reveals the loss of its newest
  // objects (B7). That object is read before the log, because the backup may grow meanwhile.
  Task<Result<VerifiedJournal>> verify(Seams seams, JournalUrl url,
                                       VerifyProgress progress) const override {
    StoredPlace place = place_to_view(url);
    place.reading = StoredPlace::Reading::kNoLog;
    CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(seams, place));
    CO_ASSIGN_OR_RETURN(const auto note, co_await read_backup_note(log->objects()));
    CO_ASSIGN_OR_RETURN(VerifiedJournal verified,
                        co_await JournalKind::verify(seams, url, progress));
    VerifiedCopy& copy = verified.copies.front();
    if (note && copy.log.last < note->txid && !copy.unreadable)
      copy.unreadable =
          Error(ErrorCode::kDamaged,
                fmt::format("{} had txid {}, and its log ends at txid {}: its newest objects are "
                            "lost; `varve backup --verify` shows what a restore reaches",
                            copy.place, note->txid.value, copy.log.last.value));
    if (log->version().backup) {
      const Result<void> read = co_await verify_logs_before_gap(seams, url, verified);
      if (!read) verified.missing.push_back(read.error().within("the log before a gap").text());
    }
    co_return verified;
  }
  Task<KindStatus> status(Seams seams, JournalUrl url) const override {
    return status_of_stored(seams, std::move(url));
  }
};

}  // namespace

const JournalKind& stored_kind() {
  static constexpr StoredKind kKind;
  return kKind;
}

}  // namespace varve
