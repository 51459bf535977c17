// file://: the journal in a directory that belongs to one process.
#include <fmt/format.h>

#include "base/result.h"
#include "editlog/recovery/start_check.h"
#include "editlog/segment/slots_view.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"
#include "journal/kinds/directory_kind.h"
#include "journal/kinds/journal_folders.h"
#include "journal/local/directory_follower.h"
#include "journal/local/local_journal.h"
#include "journal/log_membership.h"
#include "journal/lost_journal.h"
#include "journal/open/start_images.h"
#include "journal/view/kind_status.h"

namespace varve {
namespace {

// Reads the frames after `after` and up to `end`. Precondition: `end` is committed.
Task<Result<kj::Own<FrameReader>>> read_directory(Seams seams, std::string path, Uuid namespace_id,
                                                  TxId after, TxId end) {
  auto frames = kj::heap<DirectoryFollower>(seams, std::move(path), namespace_id, after, end);
  CO_TRY(co_await frames->begin());
  co_return open_cursor(kj::mv(frames), {.after = after, .upto = end});
}

// True if a move or a restore has begun to fill this directory and has not finished. The
// directory's lock is tried only if the files do not give the answer, so that this check does not
// take the lock away from the next run of an interrupted move.
Task<bool> is_being_filled(Seams seams, std::string path) {
  auto directory = co_await seams.disk.open_directory(path);
  if (!directory) co_return false;
  const Result<SlotState> slots = co_await read_slots(**directory);
  if (slots) {
    const std::string& first = slots->start.configuration;
    if (names_disk(first, slots->disk_id) && !slots->removed) co_return false;
    FollowFrom now;
    now.txid.reset();
    DirectoryFollower follower(seams, path, now);
    const auto status = co_await follower.begin();
    if (!status) co_return false;
    const bool is_empty = status->last == slots->start.position.txid;
    const std::string& read = follower.configuration();
    const std::string& newest = read.empty() && is_empty ? first : read;
    if (newest.empty() || names_disk(newest, slots->disk_id)) co_return false;
    if (is_unfinished_move(slots->removed, is_empty, slots->promised)) co_return true;
  } else if (slots.error().code() != ErrorCode::kNotFound) {
    co_return false;
  }
  const auto lock = co_await (*directory)->lock();
  co_return !lock && lock.error().code() == ErrorCode::kLocked;
}

class FileKind final : public DirectoryKind {
 public:
  KindTraits traits() const override { return {.has_files = true, .own_directory = true}; }

  Task<Result<Fenced>> fence(Seams, JournalUrl, std::string, std::string) const override {
    co_return fail(ErrorCode::kInvalidArgument,
                   "a journal in a directory is not fenced: it belongs to the process that holds "
                   "the directory's lock");
  }

  Task<KindStatus> status(Seams, JournalUrl url) const override {
    const Error error(ErrorCode::kInvalidArgument,
                      "a journal in a directory belongs to one process: use `varve log stat`");
    co_return KindStatus{url.path, error};
  }

  Task<Result<kj::Own<JournalSource>>> describe(Seams seams, JournalUrl url,
                                                WorkWatcher&) const override {
    FollowFrom now;
    now.txid.reset();
    DirectoryFollower follower(seams, url.path, now);
    const auto status = co_await follower.begin();
    const SlotState& slots = follower.slots();
    if (!status && slots.namespace_id.is_nil() && blames_the_file(status.error()) &&
        status.error().code() != ErrorCode::kIo)
      co_return fail(ErrorCode::kNotFound,
                     url.path + " holds no journal, or its superblock is corrupt");
    if (!status) co_return fail(status.error());
    const TxId end = status->last;
    DescribedJournal::Facts facts;
    facts.journal = {"", slots.namespace_id, slots.lineage};
    facts.start = slots.start;
    // The slots have the epoch and the digest only of the frame at the durable watermark.
    facts.committed = end == slots.mark.txid ? slots.mark : LogPosition{end, {}, {}};
    facts.highest_txid = end;
    facts.highest_epoch = slots.promised;
    if (slots.removed) {
      CO_ASSIGN_OR_RETURN(const std::string home, co_await follower.newest_configuration(*status));
      if (!names_disk(home, slots.disk_id) && !is_closed(home))
        facts.departure =
            Error(ErrorCode::kRefused,
                  fmt::format("the journal has left {}: it lives {}", url.path, home_text(home)));
    }
    facts.read_after = [seams, path = url.path, id = slots.namespace_id, end](LogPosition after) {
      return read_directory(seams, path, id, after.txid, end);
    };
    co_return kj::Own<JournalSource>(kj::heap<DescribedJournal>(std::move(facts)));
  }

  Task<Result<JournalFollower>> follow(Seams seams, JournalUrl url,
                                       FollowFrom from) const override {
    auto frames = kj::heap<DirectoryFollower>(seams, std::move(url.path), from);
    CO_ASSIGN_OR_RETURN(const JournalStatus status, co_await frames->begin());
    JournalFollower follower{status, kj::mv(frames)};
    co_return kj::mv(follower);
  }

  Task<Result<FoundLog>> find_log(Seams seams, JournalUrl url) const override {
    LogPart part;
    CO_ASSIGN_OR_RETURN(part.files, co_await find_segments(seams.disk, url.path));
    FoundLog log;
    log.home = part.files.directory->path();
    log.parts.push_back(kj::mv(part));
    co_return kj::mv(log);
  }

  Task<Result<LogVerification>> verify_files(Seams seams, JournalUrl url,
                                             VerifyProgress progress) const override {
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.open_directory(url.path));
    co_return co_await verify_log(*directory, std::move(progress));
  }

  Task<Result<void>> check_identity(Seams seams, std::string path) const override {
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.open_directory(path));
    CO_TRY(co_await check_log_identity(*directory, std::nullopt));
    co_return ok();
  }

  Task<Result<TxId>> check_start(Seams seams, std::string path, ImagePoint state) const override {
    CO_ASSIGN_OR_RETURN(auto directory, co_await seams.disk.open_directory(path));
    const LocalLogOptions refusing;
    CO_ASSIGN_OR_RETURN(const CheckedLog log,
                        co_await check_log(*directory, refusing, state.namespace_id));
    CO_TRY(check_reaches(path, log.plan.end, state.position));
    const TxId start = log.identity.slots->state().start.position.txid;
    const bool has_image = co_await has_image_from(seams, images_beside(path), state, start);
    co_return has_image ? TxId() : start;
  }

 private:
  Task<Result<kj::Own<Journal>>> open_journal(Seams seams, std::string path,
                                              const Options& options) const override {
    LocalLogOptions log = log_options(options);
    log.prepared_segments = options.prepared_segments;
    const RollPolicy roll = roll_policy(options);
    const bool is_filled = co_await is_being_filled(seams, path);
    if (is_filled) co_return fail(unfinished_at(path));
    CO_ASSIGN_OR_RETURN(auto journal, co_await LocalJournal::open(seams, path, log, roll));
    co_return kj::Own<Journal>(kj::mv(journal));
  }
};

}  // namespace

const JournalKind& file_kind() {
  static constexpr FileKind kKind;
  return kKind;
}

}  // namespace varve
