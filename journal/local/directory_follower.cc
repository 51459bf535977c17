#include "journal/local/directory_follower.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/configuration_history.h"
#include "editlog/format/directory_survey.h"
#include "editlog/segment/segment_file.h"
#include "editlog/segment/slots_view.h"
#include "journal/directory_member.h"
#include "journal/history_reader.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kPassInterval{50};
// The writer renames, shortens and removes files while they are read. An error counts when it has
// ended this many passes in a row.
constexpr int kFailedPassesMax = 4;

bool lives_in_a_directory(const LogConfiguration& record) {
  const auto configuration = decode_configuration(as_bytes(record.bytes));
  return configuration && std::ranges::all_of(configuration->members, is_directory);
}

}  // namespace

Task<Result<JournalStatus>> DirectoryFollower::begin() {
  CO_ASSIGN_OR_RETURN(directory_, co_await seams_.disk.open_directory(path_));
  CO_TRY(co_await look());
  JournalStatus status;
  status.first = slots_.start.position.txid.next();
  status.last = std::max(slots_.start.position.txid, committed());
  co_return status;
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
  if (namespace_id_.is_nil()) {
    namespace_id_ = slots.namespace_id;
    given_.position = slots.start.position;
  }
  if (slots.namespace_id != namespace_id_)
    co_return fail(ErrorCode::kForeign,
                   fmt::format("reading {}: expected the journal of namespace {}, found {}", path_,
                               to_hex(namespace_id_), to_hex(slots.namespace_id)));
  slots_ = std::move(slots);
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory_->list());
  for (const SegmentName& name : survey(names).segments) {
    if (name.first <= given_.position.txid.next()) segments_.clear();
    segments_.push_back(name);
  }
  stop_ = "no file holds it";
  co_return ok();
}

// No frames: this pass is over.
Task<Result<std::vector<FrameView>>> DirectoryFollower::read_on() {
  if (given_.position.txid < slots_.start.position.txid)
    co_return fail(
        ErrorCode::kNotFound,
        fmt::format("reading {} behind txid {}: purged, the log starts behind txid {}", path_,
                    given_.position.txid.value, slots_.start.position.txid.value));
  while (reader_ || !segments_.empty()) {
    if (!reader_) {
      CO_TRY(co_await enter(segments_.front()));
      segments_.pop_front();
    }
    const std::uint64_t offset = reader_->offset();
    CO_ASSIGN_OR_RETURN(std::vector<FrameView> frames, co_await reader_->next());
    if (frames.empty()) {
      stop_ = reader_->stop()->text;
      reader_.reset();
    }
    CO_TRY(hold(std::move(frames), offset));
    std::vector<FrameView> ready = take_committed();
    if (!ready.empty()) co_return kj::mv(ready);
  }
  CO_TRY(check_end());
  co_return std::vector<FrameView>();
}

Task<Result<void>> DirectoryFollower::enter(SegmentName name) {
  CO_ASSIGN_OR_RETURN(file_, co_await directory_->open(file_name(name), {}));
  CO_ASSIGN_OR_RETURN(const SegmentHead head, co_await read_segment_head(*file_, namespace_id_));
  SegmentRange range{.namespace_id = namespace_id_, .lineage = head.header.lineage};
  range.unwritten = head.unwritten();
  range.before = {name.first.previous(), Epoch{}, head.header.previous};
  if (given_.segment == name.first) {
    range.offset = given_.offset;
    range.before = {given_.position.txid, given_.position.epoch, given_.position.digest};
  }
  range.end_offset = std::max(range.offset, round_down(head.file_bytes, kSectorBytes));
  segment_ = name.first;
  reader_.emplace(*file_, range, cache_);
  co_return ok();
}

Result<void> DirectoryFollower::hold(std::vector<FrameView> frames, std::uint64_t offset) {
  for (FrameView& frame : frames) {
    const FrameHeader& header = *frame.header;
    offset += header.frame_bytes();
    const Place end{header.position(), segment_, offset};
    const LogPosition last = held_.empty() ? given_.position : held_.back().end.position;
    if (const auto record = configuration_in(header, frame.body))
      is_only_voter_ = lives_in_a_directory(*record);
    if (end.position == given_.position) given_ = end;
    if (header.last() <= last.txid) continue;
    if (header.first() > last.txid.next())
      return fail(ErrorCode::kDamaged,
                  fmt::format("reading {}: txids {} to {} are missing: {}", path_,
                              last.txid.value + 1, header.first_txid - 1, stop_));
    if (header.previous != last.digest) return fail(other_history(last, header.previous));
    said_committed_ = std::max(said_committed_, TxId{header.committed});
    held_.push_back({std::move(frame), end});
  }
  return ok();
}

std::vector<FrameView> DirectoryFollower::take_committed() {
  std::vector<FrameView> frames;
  for (; !held_.empty() && held_.front().end.position.txid <= committed(); held_.pop_front()) {
    given_ = held_.front().end;
    frames.push_back(std::move(held_.front().frame));
  }
  return frames;
}

Result<void> DirectoryFollower::check_end() const {
  if (given_.position.txid >= committed()) return ok();
  return fail(ErrorCode::kDamaged, fmt::format("reading {}: txid {} is committed, and missing: {}",
                                               path_, given_.position.txid.value + 1, stop_));
}

// A copy that has promised nothing was made by `fetch`, of committed frames.
TxId DirectoryFollower::committed() const {
  const bool mark_counts = is_only_voter_ || slots_.promised == Epoch{};
  return mark_counts ? std::max(said_committed_, slots_.mark.txid) : said_committed_;
}

}  // namespace varve
