#include "journal/shared/shared_view.h"

#include <fmt/format.h>

#include <limits>

#include "base/result.h"
#include "journal/directory_member.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_predecessor.h"

namespace varve {

namespace {

SegmentInfo info_of(const FinalSegment& segment) {
  return {{segment.header.first(), segment.last.txid}, segment.last.txid, segment.bytes};
}

SegmentInfo info_of(const OpenSegment& segment) {
  return {segment.name, segment.scan.contents.last().txid, segment.scan.head.file_bytes};
}

}  // namespace

std::uint64_t SharedView::bytes() const {
  std::uint64_t sum = 0;
  for (const SegmentInfo& segment : segments) sum += segment.bytes;
  return sum;
}

Task<Result<SharedView>> view_shared(SharedDirectory& shared) {
  SharedView view;
  view.start = view.end = view.committed = shared.origin();
  CO_ASSIGN_OR_RETURN(
      const auto newest,
      co_await find_predecessor(shared, Epoch{std::numeric_limits<std::uint64_t>::max()}));
  view.configuration.bytes = shared.configuration();
  if (!newest) co_return view;
  view.configuration = newest->plan.configurations.newest();
  CO_ASSIGN_OR_RETURN(view.older, co_await find_history(shared, newest->record));
  view.epoch = newest->record.epoch;
  view.start = start_of(view.older, newest->log_start.position);
  // The same position, but with its epoch.
  if (view.start.txid == newest->record.start.txid) view.start = newest->record.start;
  view.end = newest->plan.end;
  if (newest->record.active()) view.committed = newest->record.committed;
  for (const SharedSegment& segment : view.older) view.segments.push_back(segment.info());
  for (const auto& segment : newest->plan.segments) {
    if (const auto* finalized = std::get_if<FinalSegment>(&segment))
      view.segments.push_back(info_of(*finalized));
    if (const auto* open = std::get_if<OpenSegment>(&segment)) {
      view.segments.push_back(info_of(*open));
      view.torn_bytes += open->scan.written_bytes_behind;
    }
  }
  co_return view;
}

Result<void> check_home(const SharedDirectory& shared, const std::string& configuration) {
  if (names_disk(configuration, shared.disk_id())) return ok();
  if (is_closed(configuration)) return fail(closed_journal(shared.path()));
  return fail(
      ErrorCode::kRefused,
      fmt::format(
          "the journal has left {}: it lives {}; start with the address that `varve journal format "
          "--from` gave it",
          shared.path(), home_text(configuration)));
}

Task<Result<LogPosition>> known_committed(SharedDirectory& shared) {
  LogPosition known = shared.origin();
  CO_ASSIGN_OR_RETURN(const std::vector<SharedEpochRecord> records,
                      co_await shared.epochs().read_all());
  for (const SharedEpochRecord& record : records)
    if (record.active()) known = record.committed;
  co_return known;
}

}  // namespace varve
