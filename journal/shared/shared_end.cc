#include "journal/shared/shared_end.h"

#include <algorithm>

#include "base/result.h"
#include "editlog/segment/segment_file.h"
#include "journal/shared/shared_predecessor.h"

namespace varve {
namespace {

// The read size when continuing in a segment: small, because there are usually few new frames.
constexpr std::uint64_t kEndBlockBytes = std::uint64_t{64} << 10;

std::unexpected<Error> end_has_moved() {
  return fail(ErrorCode::kBusy, "the shared log has changed while its end was read");
}

Task<Result<SegmentName>> newest_listed_segment(Directory& log) {
  CO_ASSIGN_OR_RETURN(const auto names, co_await log.list());
  const std::vector<SegmentName> segments = survey(names).segments;
  if (segments.empty()) co_return end_has_moved();
  co_return *std::ranges::max_element(segments, {}, &SegmentName::first);
}

}  // namespace

// A writer announces its epoch before it acknowledges a transaction, and before it removes a file
// of an older epoch. So the log of the newest announced epoch has all that was acknowledged.
Task<Result<LogPosition>> SharedEnd::find() {
  CO_ASSIGN_OR_RETURN(const Announced at_first, co_await announced());
  // A power loss may have undone an announcement that readers have already seen. The frames of that
  // epoch were durable, so a later epoch counts too if its log has a frame of its own.
  for (const Epoch epoch : at_first.later) {
    CO_ASSIGN_OR_RETURN(const auto begun, co_await find_begun_log(shared_, epoch));
    if (begun) co_return begun->plan.end;
  }
  const LogPosition before = at_first.committed;
  if (before.epoch.value == 0) co_return before;
  CO_ASSIGN_OR_RETURN(const LogPosition end, co_await end_of(before.epoch));
  CO_ASSIGN_OR_RETURN(const Announced after, co_await announced());
  if (after.committed.epoch != before.epoch || end.txid < before.txid) co_return end_has_moved();
  co_return end;
}

// An NFS client may cache an old listing. So announced() and end_of() also look up the next epoch
// and the next segment by name.
Task<Result<SharedEnd::Announced>> SharedEnd::announced() {
  CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await shared_.epochs().list());
  Announced found{shared_.origin(), {}};
  if (epochs.empty()) co_return end_has_moved();
  for (const Epoch epoch : epochs) {
    CO_ASSIGN_OR_RETURN(const auto record, co_await shared_.epochs().read(epoch));
    found.later.insert(found.later.begin(), epoch);
    if (record && record->active()) found = {record->committed, {}};
  }
  CO_ASSIGN_OR_RETURN(const auto newer, co_await shared_.epochs().newer_than(epochs.back()));
  if (newer.has_value()) co_return end_has_moved();
  co_return found;
}

Task<Result<LogPosition>> SharedEnd::end_of(Epoch epoch) {
  const OpenMode mode;
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> log, co_await shared_.open_log(epoch));
  CO_ASSIGN_OR_RETURN(const SegmentName name, co_await newest_listed_segment(*log));
  CO_ASSIGN_OR_RETURN(kj::Own<File> file, co_await log->open(file_name(name), mode));
  CO_ASSIGN_OR_RETURN(const LogPosition end, co_await read_on(*file, epoch));

  const SegmentName next{end.txid.next(), std::nullopt};
  if (next.first != name.first) {
    const auto begun = co_await log->open(file_name(next), mode);
    if (begun || begun.error().code() != ErrorCode::kNotFound) co_return end_has_moved();
  }
  // The file may have been purged and reused meanwhile.
  CO_ASSIGN_OR_RETURN(const SegmentName newest, co_await newest_listed_segment(*log));
  if (newest.first != name.first || newest.last.value_or(end.txid) != end.txid)
    co_return end_has_moved();
  co_return end;
}

Task<Result<LogPosition>> SharedEnd::read_on(File& segment, Epoch epoch) {
  CO_ASSIGN_OR_RETURN(const SegmentHead head,
                      co_await read_segment_head(segment, shared_.namespace_id()));
  const TxId first = head.header.first();
  SegmentRange range;
  range.namespace_id = shared_.namespace_id();
  range.lineage = shared_.lineage();
  range.unwritten = head.unwritten();
  range.before = {first.previous(), Epoch(), head.header.previous};
  if (progress_ && progress_->segment == first && progress_->end.epoch == epoch) {
    range.offset = progress_->offset;
    range.before = {progress_->end.txid, epoch, progress_->end.digest};
    range.block_bytes = kEndBlockBytes;
  }
  range.end_offset = std::max(range.offset, round_down(head.file_bytes, kSectorBytes));
  SegmentReader reader(segment, range, cache_);
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
    if (frames.empty()) break;
  }
  const LogPosition end{reader.position().txid, epoch, reader.position().digest};
  progress_ = Progress{first, reader.offset(), end};
  co_return end;
}

}  // namespace varve
