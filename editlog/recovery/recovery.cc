#include "editlog/recovery/recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/version_file.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/recovery/set_aside.h"
#include "editlog/recovery/start_check.h"
#include "editlog/segment/segment_copy.h"

namespace varve {
namespace {

// Whether the footer fits behind the frames. A file may have lost its end, and no frame with it.
bool has_room(const SegmentScan& scan) {
  const SegmentHead& head = scan.head;
  const std::uint64_t bytes = head.old_sectors ? head.old_sectors->offset() : head.file_bytes;
  return scan.footer_whole || scan.contents.end() <= frames_end_max(bytes);
}

// Carries out one plan.
class Recovery {
 public:
  Recovery(Seams seams, Directory& directory, LocalLogOptions options, LogIdentity identity,
           RecoveryPlan plan)
      : seams_(seams),
        directory_(directory),
        options_(options),
        identity_(kj::mv(identity)),
        plan_(std::move(plan)) {
    log_.end = plan_.end;
    log_.committed = plan_.committed;
    log_.configurations = plan_.configurations;
    log_.report.ignored = plan_.ignored;
  }

  Task<Result<RecoveredLog>> run() {
    CO_TRY(co_await settle_slots());
    CO_TRY(co_await note_lost_tail());
    if (plan_.write_anew) CO_TRY(co_await write_anew(directory_, *plan_.write_anew));
    for (const std::string& name : plan_.set_aside) CO_TRY(co_await set_damaged_aside(name));
    for (const std::string& name : plan_.superseded) CO_TRY(co_await set_superseded_aside(name));
    CO_TRY(co_await remove_files());
    for (const auto& segment : plan_.segments) {
      if (const auto* finalized = std::get_if<FinalSegment>(&segment))
        add_finalized(*finalized);
      else if (const auto* range = std::get_if<DamagedRange>(&segment))
        add_damaged(*range);
      else
        CO_TRY(co_await recover_open(std::get<OpenSegment>(segment)));
    }
    CO_TRY(co_await restore_version());
    CO_TRY(co_await directory_.sync());
    CO_TRY(co_await store_mark());
    log_.segments.check_invariants();
    co_return kj::mv(log_);
  }

 private:
  void say(LogLevel level, const std::string& text) {
    seams_.log(level, fmt::format("recovering {}: {}", directory_.path(), text));
  }

  // A file may be gone already: the temporary name of a step that was taken again.
  Task<Result<void>> remove_files() {
    for (const std::string& name : plan_.remove) {
      auto removed = co_await directory_.remove(name);
      if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return removed;
    }
    co_return ok();
  }

  void add_finalized(const FinalSegment& segment) {
    auto added = std::make_shared<LogSegment>();
    added->header = segment.header;
    added->last = segment.last;
    added->bytes = segment.bytes;
    added->durable_end = added->visible_end = segment.frames_end;
    log_.segments.add(std::move(added));
  }

  void add_damaged(const DamagedRange& range) {
    auto added = std::make_shared<LogSegment>();
    const SlotState& state = identity_.slots->state();
    added->header =
        make_segment_header(state.namespace_id, state.lineage, range.first, range.before.digest);
    added->last = range.last;
    added->bytes = range.bytes;
    added->durable_end = added->visible_end = kFramesOffset;
    added->damage = range.damage;
    say(LogLevel::kError, fmt::format("txids {} to {} cannot be served until they are repaired: {}",
                                      range.first.value, range.last.txid.value, range.damage.what));
    log_.segments.add(std::move(added));
  }

  // Comes before any file is touched: from here on no open takes the end of the log for certain.
  Task<Result<void>> note_lost_tail() {
    if (!plan_.tail_lost) co_return ok();
    say(LogLevel::kError,
        fmt::format(
            "the data after txid {} is corrupt or missing: the log continues with an unknown tail",
            plan_.end.txid.value));
    SlotState state = identity_.slots->state();
    state.tail_unknown = true;
    if (state.mark.txid >= plan_.end.txid) state.mark = plan_.end;
    co_return co_await identity_.slots->store(std::move(state));
  }

  Task<Result<void>> set_damaged_aside(std::string name) {
    say(LogLevel::kError, fmt::format("{} is corrupt and set aside", name));
    co_return co_await set_aside(directory_, std::move(name));
  }

  Task<Result<void>> set_superseded_aside(std::string name) {
    say(LogLevel::kWarning,
        fmt::format("{} came back, and another file has taken its place: it is set aside", name));
    co_return co_await set_aside(directory_, std::move(name));
  }

  Task<Result<void>> recover_open(const OpenSegment& segment) {
    std::string aside;
    if (segment.damaged) {
      say(LogLevel::kError, fmt::format("{} is corrupt, a copy is set aside: {}",
                                        file_name(segment.name), segment.scan.stop.text));
      CO_ASSIGN_OR_RETURN(aside, co_await copy_aside(directory_, file_name(segment.name)));
    }
    const bool copies = segment.decision == RecoveryDecision::kCopy || !has_room(segment.scan);
    auto making = copies ? copy(segment) : resume(segment);
    auto writer = co_await kj::mv(making);
    if (!writer && writer.error().code() == ErrorCode::kNoSpace && !aside.empty()) {
      // The damaged one is still in its place, and each attempt would leave another copy.
      auto removed = co_await directory_.remove(aside);
      (void)removed;
    }
    if (!writer) co_return fail(writer.error());
    auto added = std::make_shared<LogSegment>();
    added->header = segment.scan.head.header;
    added->last = segment.scan.contents.last();
    added->bytes = (*writer)->file_bytes();
    added->durable_end = segment.scan.contents.end();
    added->visible_end = kFramesOffset;
    added->writer = kj::mv(*writer);
    for (const FrameEnd& end : segment.scan.uncommitted.all()) {
      if (end.position.txid > plan_.committed.txid)
        log_.uncommitted.add(end);
      else
        added->visible_end = end.offset;
    }
    if (segment.scan.committed)
      added->visible_end = std::max(added->visible_end, segment.scan.committed->offset);
    if (segment.decision == RecoveryDecision::kFinalize && added->last.txid < plan_.committed.txid)
      CO_TRY(co_await finalize(*added));
    log_.segments.add(std::move(added));
    co_return ok();
  }

  Task<Result<kj::Own<SegmentWriter>>> resume(const OpenSegment& segment) {
    const std::string name = file_name(segment.name);
    CO_ASSIGN_OR_RETURN(
        kj::Own<File> file,
        co_await directory_.open(name, {.write = true, .direct = options_.direct_io}));
    const SegmentHead& head = segment.scan.head;
    co_return SegmentWriter::resume(kj::mv(file), name, segment.scan.contents, head.file_bytes,
                                    head.old_sectors);
  }

  Task<Result<kj::Own<SegmentWriter>>> copy(const OpenSegment& segment) {
    SegmentCopy copy(seams_, directory_, options_.direct_io, usual_segment_bytes(options_));
    CO_ASSIGN_OR_RETURN(auto writer, co_await copy.make(file_name(segment.name),
                                                        all_frames(segment.scan.contents)));
    ++log_.report.segments_copied;
    if (segment.damaged) co_return kj::mv(writer);
    log_.report.torn_bytes_cut += segment.scan.written_bytes_behind;
    if (segment.scan.written_bytes_behind > 0)
      say(LogLevel::kInfo,
          fmt::format("truncated {} bytes after txid {} that were never acknowledged: {}",
                      segment.scan.written_bytes_behind, plan_.end.txid.value,
                      segment.scan.stop.text));
    co_return kj::mv(writer);
  }

  // The name of the next file must be durable first. Without that file, the sectors of an
  // unfinished footer would look like damage in the tail.
  Task<Result<void>> finalize(LogSegment& segment) {
    CO_TRY(co_await directory_.sync());
    CO_TRY(co_await segment.writer->finalize(directory_));
    segment.visible_end = segment.writer->end();
    segment.bytes = segment.visible_end + segment.writer->contents().footer_bytes();
    segment.writer = nullptr;
    ++log_.report.segments_finalized;
    co_return ok();
  }

  Task<Result<void>> restore_version() {
    if (identity_.row != RecoveryRow::kDirectoryVersionLost) co_return ok();
    CO_TRY(co_await write_version(directory_, version_of(identity_.slots->state())));
    log_.report.version_repaired = true;
    say(LogLevel::kWarning,
        fmt::format("VERSION restored from the superblock: {}", identity_.detail));
    co_return ok();
  }

  // Always the first step: all others rest on the slots, which may have been read out of the page
  // cache.
  Task<Result<void>> settle_slots() {
    const std::optional<std::string> damage = identity_.slots->damage();
    CO_TRY(co_await identity_.slots->write_again());
    log_.report.slot_repaired = damage.has_value();
    if (damage)
      say(LogLevel::kWarning,
          fmt::format("a copy of the superblock was corrupt and is written again: {}", *damage));
    co_return ok();
  }

  Task<Result<void>> store_mark() {
    SlotState state = identity_.slots->state();
    const SegmentWriter* writer =
        log_.segments.empty() ? nullptr : log_.segments.newest().writer.get();
    const std::uint64_t growing =
        writer != nullptr && writer->salt() != 0 ? writer->salt() : state.growing;
    const bool changed =
        state.mark != plan_.end || state.growing != growing || state.cut || state.restarting;
    state.mark = plan_.end;
    state.growing = growing;
    state.cut.reset();
    state.restarting = false;
    if (changed) CO_TRY(co_await identity_.slots->store(std::move(state)));
    log_.slots = kj::mv(identity_.slots);
    co_return ok();
  }

  Seams seams_;
  Directory& directory_;
  LocalLogOptions options_;
  LogIdentity identity_;
  RecoveryPlan plan_;
  RecoveredLog log_;
};

}  // namespace

std::uint64_t usual_segment_bytes(const LocalLogOptions& options) {
  return std::max(round_up(options.segment_bytes, kPageBytes), segment_file_bytes(kPageBytes));
}

Task<Result<RecoveredLog>> recover_log(Seams seams, Directory& directory, LocalLogOptions options,
                                       std::optional<Uuid> expected_namespace) {
  CO_ASSIGN_OR_RETURN(CheckedLog log, co_await check_log(directory, options, expected_namespace));
  Recovery recovery(seams, directory, options, kj::mv(log.identity), std::move(log.plan));
  co_return co_await recovery.run();
}

}  // namespace varve
