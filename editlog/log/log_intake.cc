#include "editlog/log/log_intake.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/drop_guard.h"
#include "base/gradual_removal.h"
#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {

Task<Result<kj::Own<IncomingSegment>>> LogIntake::begin(FrameHeader first,
                                                        IncomingSegment::Announced announced) {
  CO_TRY(log_.health.usable());
  if (!co_await log_.preparer.has_much_room(announced.bytes))
    co_return fail(ErrorCode::kNoSpace, fmt::format("{} has little room for a segment of {} bytes",
                                                    log_.directory.path(), announced.bytes));
  // The name is random, because a segment may outlast the closing of its log. Its work must not
  // meet a file of the next one.
  std::string name =
      fmt::format("edits_incoming_{:016x}{}", seams_.random.next(), kTemporarySuffix);
  const SegmentHeader header =
      make_segment_header(first.namespace_id, first.lineage, first.first(), first.previous);
  PreparationOptions file = log_.preparer.file_of(name, 0);
  auto begun = co_await IncomingSegment::begin(log_.directory, log_.pace, std::move(file), header,
                                               announced);
  auto removal = kj::defer([this, name] { remove_later(name); });
  if (!begun) co_return fail(begun.error());
  co_return begun->attach(kj::mv(removal));
}

// A segment that was appended has another name by now. What stays is removed by the next open.
void LogIntake::remove_later(const std::string& name) {
  if (log_.health.usable())
    removals_.add(remove_gradually(log_.directory, name, seams_.clock).ignoreResult());
}

Task<Result<void>> LogIntake::append(IncomingSegment& incoming) {
  CO_TRY(log_.health.usable());
  CO_TRY(log_.contents.may_grow());
  const std::uint64_t salt = incoming.salt();
  auto segment = std::make_shared<LogSegment>();
  segment->writer = incoming.take_writer();
  SegmentWriter& writer = *segment->writer;
  segment->header = writer.contents().header();
  segment->bytes = writer.file_bytes();
  const LogPosition end = log_.contents.end();
  CHECK(segment->header.previous == end.digest && segment->header.first() == end.txid.next(),
        segment->header.first_txid, end.txid.value);

  const Turns::Turn turn = log_.changes.take_now();
  DropGuard change([this] { log_.health.dropped_half_way(); });
  Result<void> published = co_await writer.publish(log_.directory);
  change.finish();
  if (!published) co_return log_.health.note(std::move(published));
  log_.contents.append_committed(std::move(segment), incoming.configurations());
  log_.marks.appended(writer.last(), salt);
  log_.finalizer.look();
  log_.preparer.after_append();
  co_return ok();
}

}  // namespace varve
