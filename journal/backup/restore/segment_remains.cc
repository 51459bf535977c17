#include "journal/backup/restore/segment_remains.h"

#include <algorithm>

#include "base/result.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/unwritten_space.h"
#include "editlog/segment/segment_file.h"
#include "editlog/verify/segment_verifier.h"

namespace varve {
namespace {

Task<Result<bool>> is_undamaged(File& file, SegmentPlace place) {
  LogFindings findings;
  const auto verdict = co_await verify_segment(file, place, findings);
  co_return verdict&& std::ranges::count(findings.all(), LogFinding::Kind::kDamage,
                                         &LogFinding::kind) == 0;
}

void note_damaged_frame(const FrameHeader& header, SegmentRemains& found) {
  found.traces.push_back(header.position());
  const FrameKind kind = header.frame_kind();
  if (kind != FrameKind::kData && kind != FrameKind::kSkip && kind != FrameKind::kProgramVersion)
    found.idle.push_back(header.first());
}

// Needs only the preallocation record and the table. The header may be damaged.
Task<Result<bool>> is_old_sector(File& file, Uuid namespace_id, std::uint64_t offset,
                                 Bytes sector) {
  PreallocationRecord record;
  CO_TRY(co_await read_around_errors(file, kPreallocationOffset,
                                     std::as_writable_bytes(std::span(&record, 1))));
  if (check_preallocation_record(record, namespace_id, file.path())) co_return false;
  CO_ASSIGN_OR_RETURN(const std::uint64_t file_bytes, co_await file.size());
  const auto table = co_await read_old_sectors(file, record, file_bytes);
  if (!table || *table == nullptr) co_return false;
  co_return UnwrittenSpace(namespace_id, record.salt, *table).holds(offset, sector);
}

// The end of a segment in progress is certain when an unwritten sector follows its last frame.
Task<Result<void>> judge_open_end(File& file, Uuid namespace_id, SegmentRemains& found) {
  found.open_end = true;
  if (found.runs.empty()) co_return ok();
  const FrameRun& newest = *std::ranges::min_element(found.runs, is_later, &FrameRun::last);
  std::vector<std::byte> sector(kSectorBytes);
  CO_TRY(co_await read_around_errors(file, newest.end_offset, sector));
  CO_ASSIGN_OR_RETURN(const bool is_old,
                      co_await is_old_sector(file, namespace_id, newest.end_offset, sector));
  found.open_end = !is_old && (all_zero(sector) || !is_one_word(sector));
  if (found.open_end) found.traces.push_back({newest.last.txid.next(), newest.last.epoch, {}});
  co_return ok();
}

}  // namespace

void SegmentRemains::add(const SegmentRemains& more) {
  runs.insert(runs.end(), more.runs.begin(), more.runs.end());
  traces.insert(traces.end(), more.traces.begin(), more.traces.end());
  idle.insert(idle.end(), more.idle.begin(), more.idle.end());
  named = std::max(named, more.named);
  open_end |= more.open_end;
}

Task<Result<SegmentRemains>> examine_segment(Disk& disk, FrameRun like, LineageId id, TxId mark,
                                             ControlFacts& facts) {
  CO_ASSIGN_OR_RETURN(auto file, co_await open_to_read(disk, like.file));
  SegmentPlace place;
  place.name = *parse_segment_name(like.file.name);
  place.namespace_id = id.namespace_id;
  place.lineage = id.lineage;
  place.mark = mark;
  SegmentHeader header;
  CO_TRY(co_await read_around_errors(*file, 0, std::as_writable_bytes(std::span(&header, 1))));
  const auto defect = check_segment_header(header, place.namespace_id, file->path());
  if (defect && !blames_the_file(*defect)) co_return fail(*defect);
  CO_ASSIGN_OR_RETURN(like.whole_file, co_await is_undamaged(*file, place));

  // A reused file has frames of a purged segment behind its own, until it is finalized.
  const TxId first = defect ? place.name.first : std::min(place.name.first, header.first());
  const TxId own_from = place.name.last ? TxId{} : first;

  SegmentRemains found;
  bool foreign = false;
  SegmentSweep sweep(*file, 0);
  while (true) {
    CO_ASSIGN_OR_RETURN(const auto frames, co_await sweep.next());
    if (frames.empty()) break;
    for (const SweptFrame& swept : frames) {
      const bool follows = found.runs.empty() || found.runs.back().end_offset == swept.offset;
      if (like.whole_file && (!swept.frame || !follows)) co_return found;
      if (lineage_of(swept.header) != id)
        foreign = true;
      else if (swept.header.first() < own_from)
        continue;
      else if (swept.frame)
        add_to_runs(found.runs, like, swept.offset, *swept.frame, facts);
      else
        note_damaged_frame(swept.header, found);
    }
  }
  if (like.whole_file || (foreign && found.runs.empty())) co_return found;
  const bool misnamed = !defect && header.first() != place.name.first;
  if (!misnamed) found.named = place.name.last.value_or(place.name.first);
  // Each segment begins with a SegmentStart.
  if (!defect && lineage_of(header) == id) found.idle.push_back(header.first());
  if (!place.name.last) CO_TRY(co_await judge_open_end(*file, id.namespace_id, found));
  co_return found;
}

}  // namespace varve
