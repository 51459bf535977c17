#include "tools/view/segment_tail.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/recovery/recovery_error.h"
#include "editlog/recovery/recovery_table.h"
#include "editlog/recovery/segment_scan.h"
#include "editlog/segment/slots_view.h"

namespace varve {

namespace {
std::string describe(TxId mark, TxId end) {
  return fmt::format("txid {} is marked as durable, the last good frame ends at {}", mark.value,
                     end.value);
}
}  // namespace

Task<Result<std::optional<std::string>>> judge_tail(Directory& directory, SegmentView& segment) {
  // The slots are read before the frames: a log in use grows meanwhile, and must hold at least the
  // transactions that the slots mark as durable.
  const auto slots = co_await read_slots(directory);
  CO_ASSIGN_OR_RETURN(const SegmentScan scan,
                      co_await scan_segment(segment.file(), segment.head()));
  if (scan.footer_whole) co_return std::nullopt;
  const TxId end = scan.contents.last().txid;
  TxId mark = std::max(scan.mark_behind, scan.committed ? scan.committed->position.txid : TxId{});
  const bool has_slots = slots && slots->namespace_id == segment.head().header.namespace_id;
  if (has_slots) mark = std::max(mark, slots->mark.txid);
  const bool taken_back = has_slots && slots->cut && slots->cut->txid <= end;
  const TailFacts facts{.next = scan.next,
                        .mark_above_end = mark > end,
                        .end_above_mark = mark < end,
                        .unwritten_sector = scan.unwritten_sector,
                        .zeroed_sector = scan.zeroed_sector};
  const RecoveryRow row = classify_tail(facts);
  if (refuses(row) && !taken_back)
    co_return fail(
        recovery_error(row, segment.path(), mark > end ? describe(mark, end) : scan.stop.text));
  if (scan.next == NextFrameState::kNone) co_return std::nullopt;
  co_return fmt::format(
      "{}: a torn tail of {} bytes after txid {} at offset {}; it was never acknowledged, and the "
      "next start truncates it",
      segment.path(), scan.written_bytes_behind, end.value, scan.contents.end());
}

}  // namespace varve
