#include "journal/local/directory_follower.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/configuration_history.h"
#include "editlog/format/control.h"
#include "editlog/format/directory_survey.h"
#include "editlog/segment/segment_file.h"
#include "editlog/segment/slots_view.h"
#include "editlog/verify/segment_sweep.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kPassInterval{50};
// The writer renames, shortens and removes files while they are read. An error counts when it has
// ended this many passes in a row.
constexpr int kFailedPassesMax = 4;

// The one member of a closed directory stands for no other copy.
bool names_only(const std::string& configuration, Uuid disk) {
  const auto decoded = decode_configuration(as_bytes(configuration));
  return decoded && decoded->members.size() == 1 &&
         (decoded->members.front().disk == disk || is_closed(*decoded));
}

}  // namespace

Task<Result<JournalStatus>> DirectoryFollower::begin() {
  CO_ASSIGN_OR_RETURN(directory_, co_await seams_.disk.open_directory(path_));
  CO_TRY(co_await look());
  JournalStatus status;
  status.first = slots_.start.position.txid.next();
  status.last = committed();
  if (from_.after) co_return status;
  if (!from_.txid) {
    CO_ASSIGN_OR_RETURN(status.last, co_await find_end());
  }
  begin_at_segment_of(from_.txid.value_or(status.last));
  co_return status;
}

// begin() has read only a segment in progress, and there may be none.
Task<Result<std::string>> DirectoryFollower::newest_configuration(JournalStatus status) {
  if (configuration_.empty())
    while (given_.position.txid < status.last) CO_TRY(co_await next());
  co_return configuration_.empty() ? slots_.start.configuration : configuration_;
}

// The writer may finalize, and so rename, a segment between the listing and the open. A missing
// file is an error only if the next listing is the same.
Task<Result<TxId>> DirectoryFollower::find_end() {
  while (true) {
    const Result<TxId> end = co_await sweep_to_end();
    if (end || end.error().code() != ErrorCode::kNotFound) co_return end;
    const std::deque<SegmentName> listed = std::exchange(segments_, {});
    CO_TRY(co_await look());
    if (segments_ == listed) co_return end;
  }
}

// Looks behind damage too: else a log with damage would pass for a shorter one.
Task<Result<TxId>> DirectoryFollower::sweep_to_end() {
  is_only_member_ = names_only(slots_.start.configuration, slots_.disk_id);
  TxId written;
  for (const SegmentName& name : segments_) {
    if (name.last) continue;
    CO_ASSIGN_OR_RETURN(file_, co_await directory_->open(file_name(name), {}));
    written = name.first.previous();
    for (SegmentSweep sweep(*file_, kFramesOffset);;) {
      CO_ASSIGN_OR_RETURN(const std::vector<SweptFrame> frames, co_await sweep.next());
      if (frames.empty()) break;
      for (const SweptFrame& found : frames) {
        if (!found.frame || found.header.namespace_id != slots_.namespace_id ||
            found.header.lineage != slots_.lineage)
          continue;
        note_proofs(found.header, found.frame->body());
        if (found.header.first() == written.next()) written = found.header.last();
      }
    }
  }
  co_return from_.also_uncommitted ? std::max(written, committed()) : committed();
}

void DirectoryFollower::begin_at_segment_of(TxId txid) {
  while (segments_.size() > 1 && segments_[1].first <= txid) {
    segments_.pop_front();
    given_.position = {segments_.front().first.previous(), {}, {}};
    has_digest_ = false;
  }
}

Task<Result<std::vector<FrameView>>> DirectoryFollower::next() {
  int failed = 0;
  while (true) {
    auto frames = co_await read_on();
    if (frames && !frames->empty()) co_return kj::mv(frames);
    reader_.reset();
    segments_.clear();
    held_.clear();  // after a crash the next writer may put other frames there
    failed = frames ? 0 : failed + 1;
    if (failed == kFailedPassesMax) co_return kj::mv(frames);
    co_await seams_.clock.after(kPassInterval);
    CO_TRY(co_await look());
  }
}

// The slots are read first: the files must then hold all that the mark covers.
Task<Result<void>> DirectoryFollower::look() {
  CO_ASSIGN_OR_RETURN(SlotState slots, co_await read_slots(*directory_));
  if (from_.namespace_id.is_nil()) from_.namespace_id = slots.namespace_id;
  if (!from_.after && slots_.namespace_id.is_nil()) given_.position = slots.start.position;
  if (slots.namespace_id != from_.namespace_id)
    co_return fail(ErrorCode::kForeign,
                   fmt::format("reading {}: expected the journal of namespace {}, found {}", path_,
                               to_hex(from_.namespace_id), to_hex(slots.namespace_id)));
  slots_ = std::move(slots);
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory_->list());
  for (const SegmentName& name : survey(names).segments) {
    if (name.first <= given_.position.txid.next()) segments_.clear();
    segments_.push_back(name);
    proven_ = std::max(proven_, name.last.value_or(TxId()));
  }
  stop_ = "no file holds it";
  co_return ok();
}

// No frames: this pass is over.
Task<Result<std::vector<FrameView>>> DirectoryFollower::read_on() {
  if (given_.position.txid < slots_.start.position.txid)
    co_return fail(log_purged(path_, given_.position.txid, slots_.start.position.txid));
  while (reader_ || !segments_.empty()) {
    if (!reader_) {
      CO_TRY(co_await enter(segments_.front()));
      segments_.pop_front();
    }
    const std::uint64_t offset = reader_->offset();
    CO_ASSIGN_OR_RETURN(std::vector<FrameView> frames, co_await reader_->next());
    if (frames.empty()) CO_TRY(co_await leave());
    CO_TRY(hold(std::move(frames), offset));
    std::vector<FrameView> ready = take_committed();
    if (!ready.empty()) co_return kj::mv(ready);
  }
  CO_TRY(check_end());
  co_return std::vector<FrameView>();
}

Task<Result<void>> DirectoryFollower::enter(SegmentName name) {
  CO_ASSIGN_OR_RETURN(file_, co_await directory_->open(file_name(name), {}));
  CO_ASSIGN_OR_RETURN(const SegmentHead head,
                      co_await read_segment_head(*file_, from_.namespace_id));
  SegmentRange range{.namespace_id = from_.namespace_id, .lineage = head.header.lineage};
  range.unwritten = head.unwritten();
  range.before = {name.first.previous(), Epoch{}, head.header.previous};
  if (given_.segment == name.first) {
    range.offset = given_.offset;
    range.before = {given_.position.txid, given_.position.epoch, given_.position.digest};
    if (!has_digest_) range.before.digest.reset();
  }
  range.end_offset = std::max(range.offset, round_down(head.file_bytes, kSectorBytes));
  segment_ = name;
  reader_.emplace(*file_, range, cache_);
  co_return ok();
}

Task<Result<void>> DirectoryFollower::leave() {
  const SegmentStop stop = *reader_->stop();
  stop_ = stop.text;
  reader_.reset();
  if (stop.kind != SegmentStop::Kind::kDefect) co_return ok();
  if (from_.also_uncommitted && stop.defect == FrameDefect::kChain)
    co_return fail(ErrorCode::kDamaged, "the log continues, but not with the next frame: " + stop_);
  if (stop.expected > given_.position.txid) co_return ok();
  // The damage is in a frame that nobody asks for. The segment is entered again behind it.
  for (SegmentSweep sweep(*file_, stop.offset);;) {
    CO_ASSIGN_OR_RETURN(const std::vector<SweptFrame> frames, co_await sweep.next());
    if (frames.empty()) co_return ok();
    for (const SweptFrame& found : frames) {
      if (found.header.first() != given_.position.txid.next()) continue;
      given_ = {given_.position, segment_.first, found.offset};
      segments_.push_front(segment_);
      co_return ok();
    }
  }
}

void DirectoryFollower::note_proofs(const FrameHeader& header, Bytes body) {
  proven_ = std::max(proven_, TxId{header.committed});
  const auto record = configuration_in(header, body);
  if (!record || header.first() < configured_at_) return;
  configured_at_ = header.first();
  configuration_ = record->bytes;
  is_only_member_ = names_only(record->bytes, slots_.disk_id);
}

Result<void> DirectoryFollower::hold(std::vector<FrameView> frames, std::uint64_t offset) {
  for (FrameView& frame : frames) {
    const FrameHeader& header = *frame.header;
    offset += header.frame_bytes();
    const Place end{header.position(), segment_.first, offset};
    const LogPosition last = held_.empty() ? given_.position : held_.back().end.position;
    if (end.position == given_.position) given_ = end;
    if (header.last() <= last.txid) {
      note_proofs(header, frame.body);
      continue;
    }
    if (header.first() > last.txid.next())
      return fail(ErrorCode::kDamaged,
                  fmt::format("reading {}: txids {} to {} are missing: {}", path_,
                              last.txid.value + 1, header.first_txid - 1, stop_));
    if ((has_digest_ || !held_.empty()) && header.previous != last.digest)
      return fail(other_history(last, header.previous));
    note_proofs(header, frame.body);
    held_.push_back({std::move(frame), end});
  }
  return ok();
}

std::vector<FrameView> DirectoryFollower::take_committed() {
  std::vector<FrameView> frames;
  for (; !held_.empty(); held_.pop_front()) {
    if (held_.front().end.position.txid > committed() && !from_.also_uncommitted) break;
    given_ = held_.front().end;
    has_digest_ = true;
    frames.push_back(std::move(held_.front().frame));
  }
  return frames;
}

Result<void> DirectoryFollower::check_end() const {
  if (given_.position.txid >= committed()) return ok();
  return fail(ErrorCode::kDamaged, fmt::format("reading {}: txid {} is committed, and missing: {}",
                                               path_, given_.position.txid.value + 1, stop_));
}

TxId DirectoryFollower::committed() const {
  const bool mark_counts = is_only_member_ || slots_.promised == Epoch{};
  return std::max({slots_.start.position.txid, proven_, mark_counts ? slots_.mark.txid : TxId()});
}

}  // namespace varve
