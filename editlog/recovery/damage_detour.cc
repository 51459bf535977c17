#include "editlog/recovery/damage_detour.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "base/result.h"
#include "editlog/segment/segment_file.h"

namespace varve {
namespace {

// Damage of one file, which another copy of the log can mend.
bool is_mendable(RecoveryRow row) {
  using enum RecoveryRow;
  return row == kFileBadHeader || row == kFileMisnamed || row == kFileBadTrailer ||
         row == kFileHole || row == kFileNoFirstFrame;
}

}  // namespace

Task<Result<void>> DamageDetour::drop_unusable_newest() {
  auto& segments = log_.found.segments;
  while (!segments.empty()) {
    const SegmentName name = segments.back();
    if (name.last &&
        (*name.last <= log_.slots.start.position.txid || *name.last == log_.slots.mark.txid))
      break;
    CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log_.directory.open(file_name(name), {}));
    CO_ASSIGN_OR_RETURN(const bool usable, co_await end_is_known(*file, name));
    if (usable) break;
    log_.plan.set_aside.push_back(file_name(name));
    log_.plan.tail_lost = true;
    segments.pop_back();
  }
  co_return ok();
}

Task<Result<bool>> DamageDetour::end_is_known(File& file, SegmentName name) {
  if (name.last) {
    CO_ASSIGN_OR_RETURN(const auto last, co_await last_by_trailer(file, name));
    co_return last.has_value();
  }
  auto head = co_await read_segment_head(file, log_.slots.namespace_id);
  if (!head && head.error().code() != ErrorCode::kDamaged) co_return fail(head.error());
  co_return head && head->header.first() == name.first;
}

// What a finalized segment says of its end, whatever its head says.
Task<Result<std::optional<LogPosition>>> DamageDetour::last_by_trailer(File& file,
                                                                       SegmentName name) {
  SegmentHead head;
  head.header =
      make_segment_header(log_.slots.namespace_id, log_.slots.lineage, name.first, Digest{});
  CO_ASSIGN_OR_RETURN(head.file_bytes, co_await file.size());
  auto footer = co_await read_segment_footer(file, head);
  std::optional<LogPosition> last;
  if (footer && footer->trailer.last_txid == name.last->value) last = footer->last();
  if (!footer && footer.error().code() != ErrorCode::kDamaged) co_return fail(footer.error());
  co_return last;
}

Task<Result<DamageDetour::Next>> DamageDetour::go_around(std::size_t i, RecoveryRow row,
                                                         Error error) {
  using enum RecoveryRow;
  RecoveryPlan& plan = log_.plan;
  const SegmentName name = log_.found.segments[i];
  const bool newest = i + 1 == log_.found.segments.size();
  // A file of the log before a restart: a disk that failed while the file was removed brought it
  // back. The log that lives begins with a file of its own. Without one its end is in doubt.
  if (row == kSequenceAcrossStart) {
    plan.set_aside.push_back(file_name(name));
    plan.tail_lost |= newest;
    co_return Next::kNextFile;
  }
  if ((row == kSequenceGap || !name.last) && end_before(i)) {
    grow_again();
    co_return Next::kNextFile;
  }
  if (row == kSequenceGap) {
    damaged_.add(plan.end, name.first.previous(), std::nullopt, 0, error.text());
    plan.end.txid = name.first.previous();
    co_return Next::kSameFile;
  }
  if (!is_mendable(row)) co_return fail(error);
  if (newest && !name.last) {
    plan.set_aside.push_back(file_name(name));
    plan.tail_lost = true;
    grow_again();
    co_return Next::kNextFile;
  }
  CO_TRY(co_await take_damaged(i, error.text()));
  co_return Next::kNextFile;
}

// Ends the log before file `i`, if it may end before damage at all, and if no file from there on is
// finalized: that would say that its frames are committed.
bool DamageDetour::end_before(std::size_t i) {
  auto& segments = log_.found.segments;
  if (end_behind_hole_ || damaged_.open() || log_.slots.cut) return false;
  if (std::any_of(segments.begin() + static_cast<std::ptrdiff_t>(i), segments.end(),
                  [](const SegmentName& name) { return name.last.has_value(); }))
    return false;
  while (segments.size() > i) {
    log_.plan.set_aside.push_back(file_name(segments.back()));
    segments.pop_back();
  }
  log_.plan.tail_lost = true;
  return true;
}

// The last segment of the plan was to be finalized. It is the newest one now.
void DamageDetour::grow_again() {
  if (log_.plan.segments.empty()) return;
  if (auto* newest = std::get_if<OpenSegment>(&log_.plan.segments.back()))
    newest->decision = RecoveryDecision::kCopy;
}

Task<Result<void>> DamageDetour::take_damaged(std::size_t i, std::string what) {
  RecoveryPlan& plan = log_.plan;
  const SegmentName name = log_.found.segments[i];
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log_.directory.open(file_name(name), {}));
  CO_ASSIGN_OR_RETURN(const std::uint64_t bytes, co_await file->size());
  std::optional<LogPosition> last;
  if (name.last) {
    CO_ASSIGN_OR_RETURN(last, co_await last_by_trailer(*file, name));
    if (!last && log_.slots.mark.txid == *name.last) last = log_.slots.mark;
  }
  const TxId end = name.last ? *name.last : log_.found.segments[i + 1].first.previous();
  damaged_.add(plan.end, end, name, bytes, std::move(what));
  plan.end.txid = end;
  if (last) {
    plan.segments.push_back(damaged_.close_at(*last));
    plan.end = plan.committed = *last;
    log_.mark = std::max(log_.mark, end);
  }
  co_return ok();
}

Task<Result<void>> DamageDetour::end_damage_before(File& file, SegmentHeader header) {
  if (!damaged_.open()) co_return ok();
  RecoveryPlan& plan = log_.plan;
  AlignedBuffer sector(kSectorBytes);
  CO_ASSIGN_OR_RETURN(const std::size_t got,
                      co_await file.read(kFramesOffset, sector.span(0, kSectorBytes)));
  Epoch epoch_max = std::max(log_.slots.promised, plan.end.epoch);
  if (got == kSectorBytes) {
    const auto frame = load_as<FrameHeader>(std::as_const(sector).span(0, kSectorBytes));
    if (!check_header(frame, log_.slots.namespace_id))
      epoch_max = std::max(Epoch{frame.epoch}, plan.end.epoch);
  }
  DamagedRange range = damaged_.close_before(header.previous, epoch_max);
  plan.end.digest = header.previous;
  if (range.damage.end_exact) plan.end = range.last;
  plan.segments.push_back(std::move(range));
  co_return ok();
}

bool DamageDetour::ends_in(std::size_t i, RecoveryRow row) {
  if (row == RecoveryRow::kFileHole) return end_before(i + 1);
  return row == RecoveryRow::kFileNoRecord || row == RecoveryRow::kFileWrongSize;
}

void DamageDetour::lose_tail() {
  OpenSegment& newest = std::get<OpenSegment>(log_.plan.segments.back());
  newest.decision = RecoveryDecision::kCopy;
  newest.damaged = true;
  log_.plan.tail_lost = true;
}

void DamageDetour::drop_open_damage() {
  RecoveryPlan& plan = log_.plan;
  while (!plan.segments.empty()) {
    const auto* range = std::get_if<DamagedRange>(&plan.segments.back());
    if (range == nullptr || range->damage.end_exact) return;
    plan.tail_lost = true;
    plan.end = range->before;
    plan.set_aside.insert(plan.set_aside.end(), range->damage.files.begin(),
                          range->damage.files.end());
    plan.segments.pop_back();
    grow_again();
  }
}

Task<Result<void>> DamageDetour::judge_damaged_tail(RecoveryRow row) {
  const OpenSegment& newest = std::get<OpenSegment>(log_.plan.segments.back());
  CO_ASSIGN_OR_RETURN(const bool end_found, co_await find_end_behind_damage(newest, row));
  if (!end_found) lose_tail();
  co_return ok();
}

// A hole with readable frames behind it, up to a place behind which no frame was ever acknowledged:
// the end of the log is known, and the whole segment waits to be mended.
Task<Result<bool>> DamageDetour::find_end_behind_damage(const OpenSegment& newest,
                                                        RecoveryRow row) {
  if (!end_behind_hole_ || newest.scan.stop.kind != SegmentStop::Kind::kDefect || log_.slots.cut)
    co_return false;
  const std::string name = file_name(newest.name);
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log_.directory.open(name, {}));
  CO_ASSIGN_OR_RETURN(const auto behind, co_await scan_behind_damage(*file, newest.scan));
  if (!behind || !nothing_is_lost_behind(*behind)) co_return false;
  DamagedRange range;
  range.first = newest.name.first;
  range.before = newest.before;
  range.last = behind->last;
  range.bytes = newest.scan.head.file_bytes;
  range.damage.what =
      fmt::format("{} ({}), with readable frames after it up to txid {}", newest.scan.stop.text,
                  describe(row).label, behind->last.txid.value);
  range.damage.files = {name};
  range.damage.grows = true;
  log_.plan.end = range.last;
  log_.plan.write_anew = name;
  log_.plan.segments.back() = std::move(range);
  co_return true;
}

bool DamageDetour::nothing_is_lost_behind(const FramesBehindDamage& behind) const {
  const TxId mark = std::max(log_.mark, behind.tail.mark_behind);
  const TailFacts facts{.next = behind.tail.next,
                        .mark_above_end = mark > behind.last.txid,
                        .end_above_mark = mark < behind.last.txid,
                        .unwritten_sector = behind.tail.unwritten_sector,
                        .zeroed_sector = behind.tail.zeroed_sector};
  const RecoveryDecision decision = decision_of(classify_tail(facts));
  const bool other_frame_marked =
      log_.slots.mark.txid == behind.last.txid && log_.slots.mark != behind.last;
  return (decision == RecoveryDecision::kKeep || decision == RecoveryDecision::kCopy) &&
         !other_frame_marked;
}

}  // namespace varve
