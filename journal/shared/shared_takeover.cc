#include "journal/shared/shared_takeover.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/segment/segment_file.h"
#include "editlog/segment/segment_reader.h"
#include "journal/shared/shared_claim.h"
#include "journal/shared/shared_purge.h"
#include "journal/shared/shared_view.h"

namespace varve {
namespace {

FramePtr frame_of(const FrameView& view) {
  return std::make_shared<const Frame>(view.keep, reinterpret_cast<const std::byte*>(view.header));
}

}  // namespace

Task<Result<kj::Own<SharedReign>>> SharedTakeover::run(std::optional<Epoch> silent) {
  CO_ASSIGN_OR_RETURN(ClaimedEpoch claimed, co_await claim_newest_epoch(shared_, writer_, silent));
  record_ = claimed.record;
  auto log = co_await take_over(*claimed.file);
  if (log) co_return kj::heap<SharedReign>(shared_, kj::mv(claimed.file), kj::mv(*log));
  // A writer of a higher epoch may have purged the files that we were reading: that is no damage.
  auto newer = co_await shared_.epochs().newer_than(record_.epoch);
  if (newer && *newer) co_return fail(deposed_while_claiming(shared_, record_.epoch, **newer));
  co_return fail(log.error());
}

// Precondition: the epoch is ours. Then the older log holds everything that its writer will ever
//               have
// acknowledged: it synced that before our epoch's file was there to be seen.
Task<Result<kj::Own<LocalLog>>> SharedTakeover::take_over(SharedEpochFile& file) {
  CO_ASSIGN_OR_RETURN(predecessor_, co_await find_predecessor(shared_, record_.epoch));
  base_ = LogStart{shared_.origin(), shared_.configuration()};
  record_.start = base_.position;
  CO_TRY(check_mover());
  if (predecessor_) {
    const LogConfiguration& newest = predecessor_->plan.configurations.newest();
    base_.position = predecessor_->finalized_end();
    base_.configuration =
        newest.txid <= base_.position.txid ? newest.bytes : predecessor_->log_start.configuration;
    record_.start = predecessor_->start();
  }
  record_.base = base_.position;
  CO_TRY(co_await file.store(record_));
  auto created = co_await create_log();
  if (!created && created.error().code() == ErrorCode::kNoSpace) {
    CO_TRY(co_await release_reserves(shared_, record_.epoch));
    created = co_await create_log();
  }
  if (!created) co_return fail(created.error());
  kj::Own<LocalLog> log = kj::mv(*created);
  if (predecessor_) CO_TRY(co_await copy_unfinished(*log));
  co_return kj::mv(log);
}

// When the journal has left the directory, only the move that took it away may go on here: it may
// have been interrupted.
Result<void> SharedTakeover::check_mover() const {
  if (!predecessor_) return ok();
  const std::string& newest = predecessor_->plan.configurations.newest().bytes;
  Result<void> here = check_home(shared_, newest);
  if (here || home_.empty()) return here;
  const auto lives = decode_configuration(as_bytes(newest));
  return lives && lives->members == home_ ? ok() : here;
}

Task<Result<kj::Own<LocalLog>>> SharedTakeover::create_log() {
  auto directory = co_await shared_.create_log(record_.epoch);
  if (!directory) co_return fail(directory.error());
  SlotState state;
  state.namespace_id = shared_.namespace_id();
  state.lineage = shared_.lineage();
  state.disk_id = writer_;
  state.start = base_;
  state.mark = base_.position;
  CO_TRY(co_await LocalLog::format(**directory, std::move(state)));
  auto log = co_await LocalLog::open(shared_.seams(), kj::mv(*directory), options_,
                                     shared_.namespace_id());
  if (!log) co_return fail(log.error());
  CO_TRY(co_await (*log)->promise(record_.epoch, writer_));
  co_return kj::mv(*log);
}

Task<Result<void>> SharedTakeover::copy_unfinished(LocalLog& log) {
  for (const auto& segment : predecessor_->plan.segments) {
    Result<void> copied = ok();
    if (const auto* finalized = std::get_if<FinalSegment>(&segment)) {
      if (finalized->last.txid > log.end().txid)
        copied = co_await copy_segment(log, finalized->header.first(), finalized->last,
                                       finalized->frames_end);
    } else {
      const SegmentContents& contents = std::get<OpenSegment>(segment).scan.contents;
      copied = co_await copy_segment(log, contents.first(), contents.last(), contents.end());
    }
    if (!copied)
      co_return fail(copied.error().within(
          fmt::format("copying the end of epoch {}", predecessor_->record.epoch.value)));
  }
  co_return ok();
}

Task<Result<void>> SharedTakeover::copy_segment(LocalLog& log, TxId first, LogPosition last,
                                                std::uint64_t frames_end) {
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await open_segment(first));
  SegmentRange range;
  range.namespace_id = shared_.namespace_id();
  range.lineage = shared_.lineage();
  range.end_offset = frames_end;
  range.before = {log.end().txid, log.end().epoch, log.end().digest};
  SegmentReader reader(*file, range);
  // A segment that is larger than the usual size holds a frame that is. The log makes a new segment
  // as large as the frames of its first append, so all of them are appended at once.
  const bool at_once = frames_end - kFramesOffset > log.new_segment_space();
  std::vector<FramePtr> frames;
  while (true) {
    CO_ASSIGN_OR_RETURN(const auto views, co_await reader.next());
    for (const FrameView& view : views) frames.push_back(frame_of(view));
    if (!views.empty() && at_once) continue;
    if (!frames.empty()) CO_TRY(co_await log.append(frames, RunOn::kDiskThread, Space::kReserved));
    frames.clear();
    if (views.empty()) break;
  }
  if (log.end() != last)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("copying {}: read differently a second time: {}", file->path(),
                               reader.stop()->text));
  co_return ok();
}

// The segment may get its final name meanwhile: its writer may be finalizing it.
Task<Result<kj::Own<File>>> SharedTakeover::open_segment(TxId first) {
  for (int attempt = 1;; ++attempt) {
    CO_ASSIGN_OR_RETURN(const auto names, co_await predecessor_->directory->list());
    const std::vector<SegmentName> segments = survey(names).segments;
    const auto found =
        std::find_if(segments.begin(), segments.end(),
                     [first](const SegmentName& name) { return name.first == first; });
    Error error(ErrorCode::kNotFound, fmt::format("{}: the segment that begins at txid {} is gone",
                                                  predecessor_->directory->path(), first.value));
    if (found != segments.end()) {
      auto file = co_await predecessor_->directory->open(file_name(*found), {});
      if (file) co_return kj::mv(*file);
      error = file.error();
    }
    if (error.code() != ErrorCode::kNotFound || attempt == kSharedLooks) co_return fail(error);
  }
}

}  // namespace varve
