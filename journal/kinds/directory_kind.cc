#include "journal/kinds/directory_kind.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>

#include "base/path.h"
#include "base/result.h"
#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/sealed_text.h"
#include "editlog/verify/recovery_record.h"
#include "fsimage/image_names.h"
#include "journal/cursor.h"
#include "journal/journal.h"
#include "journal/journal_url.h"
#include "journal/kinds/journal_folders.h"
#include "journal/lost_journal.h"
#include "journal/open/image_check.h"
#include "journal/shared/shared_directory.h"

namespace varve {
namespace {

// An open journal looks for a loss this often. The writer's syncs are not enough for that: a sync
// notices only the loss of the file being written, and an idle writer does not sync at all.
constexpr std::chrono::seconds kFileAuditInterval{2};

Task<Result<TxId>> newest_image_in(Disk& disk, std::string folder) {
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
  TxId newest;
  for (const std::string& name : names)
    newest = std::max(newest, parse_image_name(name).value_or(newest));
  co_return newest;
}

// Returns the first txid of each segment. Unlike the file name, that txid does not change when the
// segment is finalized.
Task<Result<std::set<TxId>>> segments_in(Disk& disk, std::vector<std::string> folders) {
  std::set<TxId> firsts;
  for (const std::string& folder : folders) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folder));
    for (const std::string& name : names)
      if (const auto segment = parse_segment_name(name)) firsts.insert(segment->first);
  }
  co_return firsts;
}

// Whether a segment has gone that no image covers. A lost image ends no term, because the leader
// makes a new one (protocol R114).
Task<Result<bool>> misses_segment(Disk& disk, const JournalUrl& url, const Journal& journal,
                                  const std::string& images) {
  const std::vector<SegmentInfo> known = journal.segments();
  const TxId committed = journal.status().last;
  CO_ASSIGN_OR_RETURN(const JournalFolders folders, co_await find_folders(disk, url, images));
  CO_ASSIGN_OR_RETURN(const std::set<TxId> found, co_await segments_in(disk, folders.logs));
  CO_ASSIGN_OR_RETURN(const TxId image, co_await newest_image_in(disk, images));
  co_return std::ranges::any_of(known, [&](const SegmentInfo& segment) {
    const TxId first = segment.name.first;
    return first <= committed && segment.last > image && !found.contains(first);
  });
}

// Only the checks of a start decide. The whole check reads the segment in progress, so it runs only
// for a reason. A standby (`leads` is false) does not know which segments the writer has purged.
Task<Result<void>> look_at_files(Seams seams, const DirectoryKind& kind, const JournalUrl& url,
                                 const Journal& journal, const std::string& images, bool leads) {
  CO_TRY(co_await kind.check_identity(seams, url.path));
  if (!leads) co_return ok();
  CO_ASSIGN_OR_RETURN(const bool misses, co_await misses_segment(seams.disk, url, journal, images));
  if (!misses) co_return ok();
  ImagePoint committed;
  committed.namespace_id = journal.namespace_id();
  committed.lineage = journal.lineage();
  committed.position.txid = journal.status().last;
  CO_TRY(co_await kind.check_start(seams, url.path, committed));
  co_return ok();
}

// Fails with journal_lost() if a file is lost. `journal` must outlive the task, and `images`
// is this process's image folder.
Task<Result<void>> audit_files(Seams seams, const DirectoryKind& kind, JournalUrl url,
                               const Journal& journal, std::string images, bool leads) {
  const auto look = [&] { return look_at_files(seams, kind, url, journal, images, leads); };
  co_return co_await confirm_failed_start(seams.clock, look);
}

Task<Error> until_files_are_lost(Clock& clock, std::function<Task<Result<void>>()> audit) {
  co_await clock.after(kFileAuditInterval);
  const auto pause = [&clock] { return clock.after(kFileAuditInterval); };
  co_return co_await audit_until_lost(pause, audit);
}

// A directory sends no notification of new frames, so a standby polls for them.
Task<Result<kj::Own<FrameReader>>> poll_behind(Clock& clock, Journal& journal, LogPosition after) {
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> frames, co_await journal.read_after(after));
  co_return open_cursor(kj::mv(frames), {after.txid}, poll_for_frames(clock));
}

// Also true for a corrupt journal, and for a shared journal without VERSION, whose epoch files
// still record its namespace.
Task<Result<bool>> holds_a_journal(Disk& disk, std::string path) {
  auto directory = co_await disk.open_directory(path);
  if (!directory && directory.error().code() == ErrorCode::kNotFound) co_return false;
  if (!directory) co_return fail(directory.error());
  CO_ASSIGN_OR_RETURN(const bool formatted, co_await LocalLog::is_formatted(**directory));
  if (formatted) co_return true;
  CO_ASSIGN_OR_RETURN(const auto epochs, co_await names_in_folder(disk, path + "/epochs"));
  co_return !epochs.empty();
}

// Fails if the directory has a marker or staged files that a move, a restore or a recovery removes
// only in its last step.
Task<Result<void>> check_finished(Disk& disk, std::string path) {
  auto directory = co_await disk.open_directory(path);
  if (!directory) co_return ok();
  const auto names = (co_await (*directory)->list()).value_or(std::vector<std::string>());
  bool has_gate = false;
  for (const std::string& name : names) {
    if (name != kVersionFile && name != kSlotsFile) continue;
    has_gate = true;
    const auto text = (co_await read_text(**directory, name, kSectorBytes)).value_or("");
    if (text == kUnfinishedMove) co_return fail(unfinished_at(path));
    if (text.starts_with(kUnfinishedRecovery))
      co_return fail(ErrorCode::kBusy, fmt::format("{}: {}, unless that command or a restore is "
                                                   "still running",
                                                   path, text.substr(0, text.find('\n'))));
  }
  const auto is_staged = [](const std::string& name) { return name.ends_with(kStagedSuffix); };
  if (!has_gate && std::ranges::any_of(names, is_staged)) co_return fail(unfinished_at(path));
  co_return ok();
}

// Only a format does this. For a start, a missing parent may be a volume that is not mounted.
Task<Result<void>> create_parents(Disk& disk, std::string path) {
  const std::string parent = Path(path).parent_path().string();
  if (parent.empty()) co_return ok();
  const auto opened = co_await disk.open_directory(parent);
  if (opened || opened.error().code() != ErrorCode::kNotFound) co_return ok();
  CO_TRY(co_await create_parents(disk, parent));
  CO_TRY(co_await disk.create_directory(parent));
  co_return ok();
}

}  // namespace

Task<Result<void>> DirectoryKind::format(Seams seams, JournalUrl url,
                                         std::chrono::milliseconds lease) const {
  if (lease.count() != 0)
    co_return fail(
        ErrorCode::kInvalidArgument,
        "a journal in a directory keeps no election timeout: its replicas have store_lease");
  CO_ASSIGN_OR_RETURN(const bool exists, co_await holds_a_journal(seams.disk, url.path));
  if (exists) co_return fail(ErrorCode::kExists, url.path + " holds a journal already");
  CO_TRY(co_await create_parents(seams.disk, url.path));
  Options small;  // the first writer prepares files of its own sizes
  small.segment_bytes_max = std::uint64_t{64} << 10;
  small.disk_reserve_bytes = 0;
  auto journal = co_await open_journal(seams, url.path, small);
  if (journal) co_return co_await (*journal)->close();
  if (journal.error().code() != ErrorCode::kLocked) co_return fail(journal.error());
  // A server that waits for the format may take the new journal before this open does.
  CO_ASSIGN_OR_RETURN(const bool is_made, co_await holds_a_journal(seams.disk, url.path));
  co_return is_made ? ok() : fail(journal.error());
}

Task<Result<OpenedJournal>> DirectoryKind::open_any(Seams seams, JournalUrl url,
                                                    const Options& options,
                                                    std::string images) const {
  // holds_a_journal() must run before check_finished(). A restore that begins now marks the
  // directory before its files look like a journal, so this order cannot miss the marker. In the
  // other order, the open could format a journal over the restore's files.
  Result<bool> may_open = true;
  if (!options.create_if_missing) may_open = co_await holds_a_journal(seams.disk, url.path);
  CO_TRY(co_await check_finished(seams.disk, url.path));
  CO_TRY(co_await check_images(seams.disk, url.path, images));
  if (!may_open) co_return fail(may_open.error());
  if (!*may_open)
    co_return fail(
        Error(ErrorCode::kNotFound, url.path + " holds no journal", ErrorCause::kNoJournal));
  OpenedJournal opened;
  Result<kj::Own<Journal>> found = co_await open_journal(seams, url.path, options);
  // A move may have begun since the first check, and the open reports its marker as a foreign file.
  if (!found && found.error().code() == ErrorCode::kForeign)
    CO_TRY(co_await check_finished(seams.disk, url.path));
  CO_ASSIGN_OR_RETURN(opened.journal, kj::mv(found));
  Journal& journal = *opened.journal;
  CO_ASSIGN_OR_RETURN(kj::Own<ImageDirectory> own,
                      co_await open_own_images(seams, images, journal.namespace_id()));
  opened.images = kj::heap<HostImages>(seams, kj::mv(own), journal);
  // A move or a restore puts its image there, because it does not know the program's folder.
  if (traits().own_directory && images != images_beside(url.path))
    opened.images->set_neighbour(images_beside(url.path));
  opened.follow = [&clock = seams.clock, &journal](LogPosition after, const MembersAhead&) {
    return poll_behind(clock, journal, after);
  };
  opened.audit = [this, seams, url, &journal, images](bool leads) {
    return audit_files(seams, *this, url, journal, images, leads);
  };
  opened.until_lost = [seams, audit = opened.audit](bool leads) -> kj::Promise<Error> {
    return until_files_are_lost(seams.clock, std::bind_front(audit, leads));
  };
  opened.check_start = [this, seams, path = url.path](const ImagePoint& state) {
    return confirm_start(seams.clock, [=, this] { return check_start(seams, path, state); });
  };
  co_return kj::mv(opened);
}

Task<Result<FoundFiles>> DirectoryKind::find_images(Seams seams, JournalUrl url) const {
  auto inside = co_await find_image_files(seams.disk, url.path);
  if (inside || inside.error().code() != ErrorCode::kNotFound) co_return kj::mv(inside);
  const std::string parent = Path(images_beside(url.path)).parent_path().string();
  co_return co_await find_image_files(seams.disk, parent);
}

Task<Result<VerifiedJournal>> DirectoryKind::verify(Seams seams, JournalUrl url,
                                                    VerifyProgress progress) const {
  const VerifyProgress of_file = [&](const std::string& file, std::uint64_t bytes) {
    if (progress) progress(url.path + "/" + file, bytes);
  };
  VerifiedJournal verified;
  VerifiedCopy& copy = verified.copies.emplace_back();
  copy.place = url.path;
  CO_ASSIGN_OR_RETURN(copy.log, co_await verify_files(seams, url, of_file));
  co_return verified;
}

}  // namespace varve
